export * from "../../../../landing/submission/deliver/record-origin.ts";
