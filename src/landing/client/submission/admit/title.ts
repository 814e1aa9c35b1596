/** Finds the title that the author of a new task meant. A lander cannot tell which message came from `submit -m`. */
import type { Repository } from "../../../../git/repository/repository.ts";
import type { Oid } from "../../../../git/types.ts";
import { hasSkipMarker } from "../../../integrate/skip-ci.ts";
import { namesWork, soundsLikeRepair, type TitlePreferences } from "../../../integrate/title.ts";
import { isMerge } from "../../../clone/tasks/holdings.ts";
import { pathsOf, subjectsOf } from "../../../clone/tasks/new-work.ts";
import { givenSubjects } from "../prepare/given-subject.ts";

/** In a ticket's title, `[skip ci]` would count for the other commits too. */
const canBeTitle = (subject: string): boolean => namesWork(subject) && !hasSkipMarker(subject);

/**
 * @param commits those of the task, oldest first
 * @param summary the subject of a `-m` that found nothing to commit
 */
export function titlesFromMessages(
  clone: Repository,
  commits: readonly Oid[],
  summary: string | undefined,
): TitlePreferences {
  if (summary !== undefined && canBeTitle(summary)) return { summary };
  if (commits.length < 2) return {};
  const given = givenSubjects(clone);
  const intended = subjectsOf(clone, commits).filter((subject, index) => {
    const oid = commits[index]!;
    // A rebase keeps the subject, and a commit hook may have changed it.
    const wasGiven = given.some((one) => one.commit === oid || one.subject === subject);
    if (!wasGiven || !canBeTitle(subject) || isMerge(clone, oid)) return false;
    return !soundsLikeRepair(subject) || !sharesFile(clone, oid, commits.slice(0, index));
  });
  return { intended };
}

function sharesFile(clone: Repository, commit: Oid, others: readonly Oid[]): boolean {
  const paths = new Set(pathsOf(clone, others));
  return pathsOf(clone, [commit]).some((path) => paths.has(path));
}
