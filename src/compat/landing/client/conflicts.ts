export * from "../../../landing/submission/conclude/conflicts.ts";
export { requestAfterRefusal, type Retry } from "../../../landing/submission/conclude/repair.ts";
