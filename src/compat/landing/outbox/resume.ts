export * from "../../../landing/submit/resume.ts";
