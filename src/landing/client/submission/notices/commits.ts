/** Finds what points at the commits that a landing replaces. */
import { spell } from "../../../../advice/spell.ts";
import { orElse } from "../../../../errors.ts";
import { shortOid } from "../../../../git/objects/oid.ts";
import { peel } from "../../../../git/objects/tag.ts";
import { quotePath } from "../../../../git/paths/path-quote.ts";
import { storedPeels } from "../../../../git/refs/refs.ts";
import type { Repository } from "../../../../git/repository/repository.ts";
import type { Oid } from "../../../../git/types.ts";
import type { Notice } from "../../../clone/enqueue/unlanded-secrets.ts";
import { findingId } from "../../../clone/guard/suspects.ts";
import { readText } from "../../../clone/guard/findings.ts";
import { submitFlags } from "../../../clone/outbox/request.ts";
import { branchConfigAt } from "../../../settings/branch-config.ts";
import type { Submission } from "./types.ts";

const TAGS = "refs/tags/";
/** Such as `v2`, `1.4.0` or `parser@1.4`. */
const VERSION = /(?:^|[^a-z])v\d|\d\.\d/i;
/** Git abbreviates an id to at least this many digits. */
const SHORT_ID = 7;

/** The start of a sentence about a landing that gives the commits new ids. Null if it keeps them. */
function rewriteOf({ objects, tip, request }: Submission): string | null {
  if (request.merge || tip === null) return null;
  const { method } = branchConfigAt(objects, tip);
  if (method === "merge") return null;
  // A rebase keeps the commits if they are still on the tip when their turn comes.
  return method === "squash" ? "the squash will" : "a rebase may";
}

function keepCommits({ clone, request, keptFlags }: Submission): string {
  const flags = submitFlags({ ...request, flatten: false, merge: true }, clone.head().oid);
  return `To land the commits with their ids, run: ${spell("submit", flags, keptFlags)}`;
}

export function tagsLeftBehind(submission: Submission): Notice[] {
  const cause = rewriteOf(submission);
  if (cause === null) return [];
  return releaseTagsAt(submission.clone, new Set(submission.commits)).map((tag) => ({
    id: findingId("tag", tag, null),
    path: null,
    problem: `${cause} leave the tag ${tag} off the branch`,
    remedy: keepCommits(submission),
    condition: "the tag need not be on the branch",
  }));
}

/** Finds the task's commits whose ids it has written into files, such as `.git-blame-ignore-revs`. */
export function citedCommits(submission: Submission): Notice[] {
  const { objects, commits, request, files } = submission;
  // A commit cannot hold its own id.
  const earlier = commits.filter((oid) => oid !== request.candidate);
  const cause = earlier.length > 0 && rewriteOf(submission);
  if (!cause) return [];
  const byShortId = new Map(earlier.map((oid) => [oid.slice(0, SHORT_ID), oid]));
  return files.flatMap(({ path, after }) => {
    const ids = readText(objects, after)?.text.match(/\b[0-9a-f]{7,64}\b/g) ?? [];
    const cited = ids.find((id) => byShortId.get(id.slice(0, SHORT_ID))?.startsWith(id));
    return cited === undefined ? [] : {
      id: findingId("citation", path, null),
      path,
      problem: `${cause} replace the commit ${shortOid(cited)}, cited in ${quotePath(path)}`,
      remedy: keepCommits(submission),
      condition: "the cited commit need not be on the branch",
    };
  });
}

/** A lightweight tag without a version is a private bookmark, such as `backup`. */
function releaseTagsAt(clone: Repository, commits: ReadonlySet<Oid>): string[] {
  const { refs, objects } = clone;
  // This saves reading an object for each of a project's releases.
  const targets = storedPeels(clone, TAGS);
  return refs.list(TAGS)
    .filter(({ oid }) => commits.has(targets.get(oid) ?? orElse(oid, () => peel(objects, oid).oid)))
    .filter(({ name, oid }) => !commits.has(oid) || VERSION.test(name))
    .map(({ name }) => name.slice(TAGS.length));
}
