export * from "../../../landing/storage/working-objects.ts";
