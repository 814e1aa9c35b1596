/** A scripted model on loopback, which can also fail. It keeps no state, so a program may repeat any request. */
import { once } from "node:events";
import { createServer } from "node:http";
import { json } from "node:stream/consumers";
import type { Dialect, Step } from "../../services/agents/model.ts";
import type { Reply } from "./failures.ts";

/** The model calls these tools one by one. Then it ends its turn, or fails. */
export interface Plan {
  readonly steps: readonly Step[];
  readonly failure?: Reply;
}

const TOOL_RESULTS = /"(tool_result|function_call_output|functionResponse)"/g;

const eventText = (event): string =>
  `${event.type ? `event: ${event.type}\n` : ""}data: ${JSON.stringify(event)}\n\n`;

/**
 * @param planFor gets the text of a request, which holds the whole conversation
 * @returns the URL, and a list that gets the result of each tool call
 */
export async function serveModel(dialect: Dialect, planFor: (request: string) => Plan) {
  const results: string[] = [];
  let count = 0;

  function replyTo(request): Reply {
    const id = `call_${++count}`;
    // Programs also ask for titles and summaries, without tools.
    if (!request.tools?.length) return dialect.reply(undefined, id, request);
    const text = JSON.stringify(request);
    const { steps, failure } = planFor(text);
    const done = text.match(TOOL_RESULTS)?.length ?? 0;
    if (done > 0) results.push(dialect.resultIn(request));
    if (done < steps.length) return dialect.reply(steps[done], id, request);
    if (failure) return failure;
    const [, lastLine = ""] = /End your last reply with the line ([\w-]+)/.exec(text) ?? [];
    const events = JSON.stringify(dialect.reply(undefined, id, request));
    return JSON.parse(events.replace("Done.", `Done.\\n${lastLine}`));
  }

  const server = createServer(async (incoming, response) => {
    if (incoming.method !== "POST" || !dialect.path.test(incoming.url)) {
      return response.writeHead(404).end();
    }
    const reply = replyTo(await json(incoming));
    if (Array.isArray(reply)) {
      response.writeHead(200, { "content-type": "text/event-stream" });
      response.end(reply.map(eventText).join(""));
    } else {
      response.writeHead(reply.status, { "content-type": "application/json", ...reply.headers });
      response.end(JSON.stringify(reply.body));
    }
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return { url: `http://127.0.0.1:${server.address().port}`, results };
}
