/**
 * Where only some machines may move the branch, only their runs count. The lock records the restriction:
 *
 *     none ── the origin refuses a site's landing ──▶ restricted: a site counts its own runs, and those of
 *      ▲                                              the sites that have moved the branch since
 *      └── each refused site has landed, or its refusal is old ──┘
 *
 * A refusal is only text, so a freeze looks like a missing permission. One ticket's refusals therefore lapse soon.
 *
 * `land` may be the only process that can move the branch, and then no refusal need ever come. So it always counts
 * only the passes of sites that have landed.
 */
import type { Restriction } from "../../queue/chain/message-schemas.ts";
import { type Fact, siteOf } from "./facts.ts";

/** How long a refusal counts once its ticket has a result, and how long if another ticket was refused too. */
const LIFETIME_MS = { once: 3600_000, repeated: 30 * 24 * 3600_000 };
/** Each list keeps this many sites, newest first. */
const MAX_SITES = 16;

interface Moment {
  /** The first ticket without a result. */
  readonly next: number;
  readonly now: number;
}

/** The restriction without its old refusals. Undefined if none is left. */
export function inForce(
  restriction: Restriction | undefined,
  { next, now }: Moment,
): Restriction | undefined {
  if (restriction === undefined) return undefined;
  const lifetime = restriction.isRepeated ? LIFETIME_MS.repeated : LIFETIME_MS.once;
  const refused = restriction.refused.filter(({ ticket, at }) =>
    ticket >= next || now - at < lifetime
  );
  return refused.length > 0 ? { ...restriction, refused } : undefined;
}

export function afterRefusal(
  restriction: Restriction | undefined,
  site: string,
  moment: Moment,
): Restriction {
  const { refused = [], landers = [], isRepeated = false } = inForce(restriction, moment) ?? {};
  const others = refused.filter((one) => one.site !== site);
  return {
    refused: [{ site, ticket: moment.next, at: moment.now }, ...others].slice(0, MAX_SITES),
    landers: landers.filter((one) => one !== site),
    isRepeated: isRepeated || refused.some(({ ticket }) => ticket !== moment.next),
  };
}

export const withLander = (landers: readonly string[], site: string): string[] =>
  [...new Set([site, ...landers])].slice(0, MAX_SITES);

export function afterLanding(
  restriction: Restriction | undefined,
  site: string,
  moment: Moment,
): Restriction | undefined {
  return restriction && inForce({
    ...restriction,
    refused: restriction.refused.filter((one) => one.site !== site),
    landers: withLander(restriction.landers, site),
  }, moment);
}

/**
 * The runs that count. Claims and failures go with the passes, or this machine would wait for a pass that it ignores.
 * @param landers the other sites whose runs count. Default: all.
 * @param isExempt selects runs that count wherever they ran
 */
export function countedRuns(
  runs: readonly Fact[],
  landers: readonly string[] | undefined,
  isExempt?: (run: Fact) => boolean,
): readonly Fact[] {
  if (landers === undefined) return runs;
  return runs.filter((run) => run.local || landers.includes(siteOf(run)) || isExempt?.(run));
}
