export * from "../submit/resume.ts";
