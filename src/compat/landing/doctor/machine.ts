export * from "../../../landing/client/doctor/machine.ts";
