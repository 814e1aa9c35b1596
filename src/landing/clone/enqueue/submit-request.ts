/** The limits of a request to land a commit. */
import { AgentqError } from "../../../errors.ts";
import {
  MAX_BODY_BYTES,
  MAX_COMMAND_BYTES,
  MAX_LIST_BYTES,
  MAX_TITLE_BYTES,
} from "../../queue/chain/messages.ts";
import type { SubmitRequest } from "../outbox/request.ts";

export { type SubmitRequest, termsOf } from "../outbox/request.ts";

/** @throws `usage` if a field is too large for a ticket */
export function checkRequest(request: Omit<SubmitRequest, "candidate">): void {
  const bytes = (text: string) => new TextEncoder().encode(text).length;
  const refuse = (what: string) => {
    throw new AgentqError("usage", what);
  };
  if (bytes(request.verifyCmd ?? "") > MAX_COMMAND_BYTES) {
    refuse(`the verify command is longer than ${MAX_COMMAND_BYTES} bytes`);
  }
  if (bytes(request.title ?? "") > MAX_TITLE_BYTES) {
    refuse(`the title is longer than ${MAX_TITLE_BYTES} bytes`);
  }
  if (bytes(request.body ?? "") > MAX_BODY_BYTES) {
    refuse(`the body of -m is longer than ${MAX_BODY_BYTES} bytes`);
  }
  if (bytes(request.drops.join("\n")) > MAX_LIST_BYTES) {
    refuse(`the dropped paths take more than ${MAX_LIST_BYTES} bytes; use globs`);
  }
  if (bytes(request.accepts?.join("\n") ?? "") > MAX_LIST_BYTES) {
    refuse(`the accepted findings take more than ${MAX_LIST_BYTES} bytes`);
  }
}
