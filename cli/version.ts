export { VERSION } from "../src/platform/version.ts";
