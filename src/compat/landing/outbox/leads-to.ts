export * from "../../../landing/storage/same-origin.ts";
