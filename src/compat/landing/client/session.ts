export * from "../../../landing/call/session.ts";
