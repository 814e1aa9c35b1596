/** A scripted model on loopback. The script calls one tool at a time, and gets what the agent program sends back. */
import { once } from "node:events";
import { createServer } from "node:http";
import process from "node:process";
import { json } from "node:stream/consumers";

export interface Step {
  /** One of agentq's MCP tools, `shell`, or `write`, which Codex lacks. */
  readonly tool: string;
  readonly input: object;
}

/** A vendor's API. */
export interface Dialect {
  readonly path: RegExp;
  /** The text of the newest tool result in a request. */
  resultIn(request): string;
  /** The events that call a tool, or that end the turn if there is no step. */
  reply(step: Step | undefined, id: string, request): object[];
}

/** @param script gets the text of the first request, which has the instructions that the program has read */
export async function serveModel(
  dialect: Dialect,
  script: (prompt: string) => AsyncGenerator<Step, void, string>,
) {
  const model = { url: "", isDone: false };
  let steps;
  let count = 0;

  async function nextStep(request) {
    // Programs also ask for titles and summaries, without tools.
    if (!request.tools?.length || model.isDone) return undefined;
    const result = steps && dialect.resultIn(request);
    steps ??= script(JSON.stringify(request));
    if (result) console.log(result);
    const { value, done } = await steps.next(result);
    if (value) console.log(`> ${value.tool} ${JSON.stringify(value.input)}`);
    model.isDone = done;
    return value;
  }

  const server = createServer(async (incoming, response) => {
    if (incoming.method !== "POST" || !dialect.path.test(incoming.url)) {
      return response.writeHead(404).end();
    }
    try {
      const request = await json(incoming);
      const events = dialect.reply(await nextStep(request), `call_${++count}`, request);
      response.writeHead(200, { "content-type": "text/event-stream" });
      response.end(
        events.map((event) =>
          `${event.type ? `event: ${event.type}\n` : ""}data: ${JSON.stringify(event)}\n\n`
        ).join(""),
      );
    } catch (error) {
      // A program would retry, or wait for its background commands. It ends with this process.
      console.error(error);
      process.exit(1);
    }
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  model.url = `http://127.0.0.1:${server.address().port}`;
  return model;
}
