export * from "../../../landing/submission/prepare/candidate.ts";
