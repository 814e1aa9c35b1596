export * from "../../../../landing/submission/deliver/warnings.ts";
