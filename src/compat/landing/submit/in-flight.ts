export * from "../../../landing/outbox/in-flight.ts";
