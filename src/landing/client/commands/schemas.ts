/** The schemas of all `--json` documents that the client's methods return. */
export * from "../../reports/documents/schemas.ts";
export * from "../../clone/guard/schemas.ts";
export * from "../../setup/init/schemas.ts";
export * from "../../clone/working-copy/schemas.ts";
export * from "./tasks/shared/schemas.ts";
