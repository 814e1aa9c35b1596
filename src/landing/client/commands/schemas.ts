/** The schemas of all `--json` documents that the client's methods return. */
export * from "../schemas.ts";
export * from "../secrets/schemas.ts";
export * from "../setup/schemas.ts";
export * from "../working-copy/schemas.ts";
export * from "./tasks/schemas.ts";
