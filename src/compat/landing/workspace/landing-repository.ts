export * from "../../../landing/storage/landing-repository.ts";
