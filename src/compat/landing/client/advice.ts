export * from "../../../landing/submission/prepare/advice.ts";
