/** Reads an Actions workflow, and tells which events of a staged commit start it. */
import { parse } from "yaml";
import * as z from "zod/mini";
import { mapped } from "../api.ts";
import { passesFilters } from "./filters.ts";

const scalar = mapped(z.union([z.string(), z.number(), z.boolean()]), String);
const list = z.union([z.array(scalar), mapped(scalar, (one) => [one])]);
const filter = z.optional(z.union([list, mapped(z.null(), () => undefined)]));

const triggerSchema = z.object({
  types: filter,
  branches: filter,
  "branches-ignore": filter,
  tags: filter,
  "tags-ignore": filter,
  paths: filter,
  "paths-ignore": filter,
});
type Trigger = z.output<typeof triggerSchema>;

const trigger = z.optional(z.union([triggerSchema, mapped(z.null(), (): Trigger => ({}))]));
const eventsSchema = z.object({
  pull_request: trigger,
  pull_request_target: trigger,
  push: trigger,
});
type Events = z.output<typeof eventsSchema>;

const workflowSchema = z.object({
  name: z.nullish(scalar),
  on: z.union([
    mapped(list, (events): Events => Object.fromEntries(events.map((event) => [event, {}]))),
    eventsSchema,
  ]),
  jobs: z.record(
    z.string(),
    z.object({
      name: z.nullish(scalar),
      "continue-on-error": z.optional(z.unknown()),
      uses: z.optional(z.unknown()),
    }),
  ),
});

export interface Workflow extends Omit<z.output<typeof workflowSchema>, "jobs"> {
  readonly jobs: readonly string[];
  /** The jobs with `continue-on-error`, and those that call a workflow, which may have such jobs. */
  readonly optionalJobs: readonly string[];
}

/** Null if the text is no workflow. */
export function parseWorkflow(text: string): Workflow | null {
  try {
    const document = parse(text, { merge: true, logLevel: "error", uniqueKeys: false });
    const workflow = workflowSchema.parse(document);
    const jobs = Object.entries(workflow.jobs).map(([id, job]) => ({
      ...job,
      name: job.name || id,
    }));
    const optional = jobs.filter((job) => job["continue-on-error"] || job.uses);
    return {
      ...workflow,
      jobs: jobs.map(({ name }) => name),
      optionalJobs: optional.map(({ name }) => name),
    };
  } catch {
    return null;
  }
}

/** How a commit was staged. */
export interface Proposal {
  readonly base: string;
  readonly source: string;
  readonly activity: "opened" | "synchronize";
  /** The paths that differ from the base. Null leaves the path filters out. */
  readonly paths: readonly string[] | null;
  /** A new branch has one commit on top of the base, so its push changes the same paths as its pull request. */
  readonly isOneCommit?: boolean;
}

export function eventsThatStart({ on }: Workflow, proposal: Proposal): string[] {
  const { base, source, activity, paths } = proposal;
  const applies = (one: Trigger, branch: string): boolean =>
    passesFilters([branch], one.branches, one["branches-ignore"]) &&
    (paths === null || passesFilters(paths, one.paths, one["paths-ignore"]));
  const events = (["pull_request", "pull_request_target"] as const).filter((event) => {
    const one = on[event];
    return one && (one.types?.includes(activity) ?? true) && applies(one, base);
  });
  const { push } = on;
  if (!push || !applies(push, source)) return events;
  const isForTags = (push.tags || push["tags-ignore"]) && !push.branches &&
    !push["branches-ignore"];
  // The host filters a push by the pushed commits alone, so the pull request's run is the one to rely on.
  const isUncertain = !proposal.isOneCommit && events.includes("pull_request") &&
    (push.paths || push["paths-ignore"]);
  return isForTags || isUncertain ? events : [...events, "push"];
}
