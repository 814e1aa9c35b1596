export * from "../../../landing/call/options.ts";
