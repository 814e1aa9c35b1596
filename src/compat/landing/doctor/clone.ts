export * from "../../../landing/client/doctor/clone.ts";
