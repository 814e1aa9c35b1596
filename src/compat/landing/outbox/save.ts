export * from "../../../landing/submit/save.ts";
