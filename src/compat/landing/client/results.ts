export * from "../../../landing/submission/conclude/results.ts";
