export * from "../../../landing/call/slow-origin.ts";
