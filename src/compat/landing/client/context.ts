export * from "../../../landing/call/context.ts";
