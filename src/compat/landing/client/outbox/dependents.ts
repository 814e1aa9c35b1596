export * from "../../../../landing/submission/deliver/dependents.ts";
