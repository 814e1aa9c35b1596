export * from "../../../../landing/submission/deliver/saved.ts";
