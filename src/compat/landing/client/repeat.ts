export * from "../../../landing/submission/conclude/repeat.ts";
