export * from "../../../landing/call/lander-setup.ts";
