export * from "../outbox/in-flight.ts";
