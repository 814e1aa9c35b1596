export * from "../../../landing/storage/private-repository.ts";
