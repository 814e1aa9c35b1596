export * from "../../../landing/submit/duplicates.ts";
