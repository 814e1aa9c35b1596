/** The commands that remove secrets: from a clone's unlanded commits, and from the queue. */
import type { CommandSpec } from "../args/spec.ts";
import { likeSubmit } from "./landing-flags.ts";

export const SECRET_COMMANDS: readonly CommandSpec[] = [
  {
    path: ["scrub"],
    summary: "Take credentials and stray files out of your unlanded commits",
    details:
      "Removes such files and folders from the commits, and replaces a token within a file or a\n" +
      "commit message with REDACTED. The files in your working copy stay as they are.",
    arguments: [{
      name: "rev",
      description: "the commit to scrub (default: HEAD)",
      required: false,
    }],
    flags: [likeSubmit("accept", "keep these findings")],
    examples: ["agentq scrub"],
    load: () => import("../commands/scrub.ts"),
  },
  {
    path: ["purge"],
    summary: "Remove old candidates and reports from the queue's refs, after a leak",
    details:
      "Without --apply, it only shows what it would do. Tickets keep their numbers and results, and\n" +
      "waiting tickets keep waiting. With --apply, it exits 1 if a waiting ticket still has commits\n" +
      "that were removed from the branch. It also erases the old payloads of job queues in the origin.",
    flags: [{
      name: "apply",
      kind: "boolean",
      argvOnly: true,
      description: "rewrite the refs; the queue must be paused",
    }],
    examples: ["agentq purge", "agentq purge --apply"],
    load: () => import("../commands/purge.ts"),
  },
];
