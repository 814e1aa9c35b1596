export * from "../../../../landing/submission/deliver/saved.ts";
export { deliverOne } from "../../../../landing/submission/deliver/saved-record.ts";
