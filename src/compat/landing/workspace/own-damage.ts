export * from "../../../landing/storage/own-damage.ts";
