/** The ways in which each vendor's API fails to finish a reply. */
import { PROGRAMS } from "../../services/agents/programs.ts";

/** An error with its status, or a stream of events. */
export type Reply = { status: number; headers?: object; body: object } | object[];

/** The events of a whole reply, which says "Done." */
const whole = (name: string) => PROGRAMS[name].dialect.reply(undefined, "last", { model: "any" });

const inAnHour = () => Math.floor(Date.now() / 1000) + 3600;

function anthropic(): Record<string, Reply> {
  const events = whole("Claude Code");
  const error = (type, message) => ({ type: "error", error: { type, message } });
  const stopping = (stop_reason) =>
    events.map((event) =>
      event.type === "message_delta" ? { ...event, delta: { stop_reason } } : event
    );
  return {
    "usage limit": {
      status: 429,
      headers: { "x-should-retry": "false" },
      body: error("rate_limit_error", "You have reached your usage limit."),
    },
    "expired login": {
      status: 401,
      headers: { "x-should-retry": "false" },
      body: error("authentication_error", "The key has expired."),
    },
    "broken stream": events.slice(0, 3),
    "token limit": stopping("max_tokens"),
    "refusal": stopping("refusal"),
  };
}

function openai(): Record<string, Reply> {
  const events = whole("Codex").slice(0, -1);
  const stopping = (reason) => [
    ...events,
    { type: "response.incomplete", response: { id: "last", incomplete_details: { reason } } },
  ];
  return {
    "usage limit": {
      status: 429,
      body: { error: { type: "usage_limit_reached", plan_type: "plus", resets_at: inAnHour() } },
    },
    "expired login": {
      status: 401,
      body: { error: { code: "invalid_api_key", message: "The key has expired." } },
    },
    "broken stream": events,
    "token limit": stopping("max_output_tokens"),
    "refusal": stopping("content_filter"),
  };
}

function google(): Record<string, Reply> {
  const [{ candidates: [candidate] }] = whole("Gemini CLI");
  const stopping = (finishReason) => [{ candidates: [{ ...candidate, finishReason }] }];
  const badKey = [{
    "@type": "type.googleapis.com/google.rpc.ErrorInfo",
    reason: "API_KEY_INVALID",
  }];
  const details = [{
    "@type": "type.googleapis.com/google.rpc.QuotaFailure",
    violations: [{ quotaId: "GenerateRequestsPerDayPerProjectPerModel" }],
  }];
  return {
    "usage limit": {
      status: 429,
      body: { error: { code: 429, status: "RESOURCE_EXHAUSTED", message: "No quota.", details } },
    },
    "expired login": {
      status: 400,
      body: {
        error: {
          code: 400,
          status: "INVALID_ARGUMENT",
          message: "API key expired.",
          details: badKey,
        },
      },
    },
    "broken stream": stopping(undefined),
    "token limit": stopping("MAX_TOKENS"),
    "refusal": stopping("SAFETY"),
  };
}

export const FAILURES = { "Claude Code": anthropic(), "Codex": openai(), "Gemini CLI": google() };
