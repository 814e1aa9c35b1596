/** The value of the `agent` capability, which identifies agentq to git servers. */
import { VERSION } from "../../../platform/version.ts";

export const AGENT: string = `agentq/${VERSION}`;
