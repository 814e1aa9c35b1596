export * from "../../../../landing/submission/conclude/refusals.ts";
