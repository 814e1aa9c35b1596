export * from "../../../../landing/submission/deliver/offline.ts";
