export * from "../../../../landing/submission/deliver/record-clone.ts";
