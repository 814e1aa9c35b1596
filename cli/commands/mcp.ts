/** `agentq mcp`: serves the client's methods as MCP tools on stdin and stdout. Only this command loads the SDK. */
import { McpServer } from "@modelcontextprotocol/server";
import { serveStdio, StdioServerTransport } from "@modelcontextprotocol/server/stdio";
import { openClient } from "../../src/run/client.ts";
import { type Flags, STOPPED } from "../args/spec.ts";
import type { Context } from "../context.ts";
import { createCaller } from "../mcp/calls.ts";
import { INSTRUCTIONS, toolsOf } from "../mcp/tools.ts";
import { worktreeChooser } from "../mcp/worktree.ts";
import { withoutCredentials } from "../output/redact.ts";
import { VERSION } from "../version.ts";

export async function run(context: Context, _args: readonly string[], flags: Flags) {
  const { settings, signal, progress } = context;
  const client = await openClient({ ...settings, signal });
  const tools = toolsOf(client, flags);
  const call = createCaller(
    Number(flags["call-timeout"]),
    worktreeChooser(context.repositoryOrNull),
  );
  const ended = Promise.withResolvers<void>();
  signal.addEventListener("abort", () => ended.resolve());
  const transport = new class extends StdioServerTransport {
    override close(): Promise<void> {
      return super.close().finally(ended.resolve);
    }
  }();
  const connection = serveStdio(() => {
    const server = new McpServer({ name: "agentq", version: VERSION }, {
      instructions: INSTRUCTIONS,
    });
    for (const tool of tools) {
      const { name, description, inputSchema, annotations } = tool;
      server.registerTool(
        name,
        { description, inputSchema, annotations },
        (input, { mcpReq }) => call(tool, input, mcpReq.signal),
      );
    }
    return server;
  }, { transport, onerror: (error) => progress.warn(withoutCredentials(error.message)) });
  if (!signal.aborted) await ended.promise;
  // Calls in progress release the lock. Their checks are detached and go on.
  await client.close();
  await connection.close();
  return signal.aborted ? STOPPED : 0;
}
