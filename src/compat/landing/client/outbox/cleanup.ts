export * from "../../../../landing/submission/conclude/cleanup.ts";
