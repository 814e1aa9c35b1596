/** Reads the value of `--since`. */
import { AgentqError } from "../../errors.ts";

const UNIT_SECONDS = { s: 1, m: 60, h: 3600, d: 86_400, w: 604_800 } as const;

/** The time at which a period such as `12h` began. @throws `usage` */
export function startOfPeriod(period: string): number {
  const [, amount, unit] = /^(\d{1,9}(?:\.\d{1,9})?)([smhdw])$/.exec(period) ?? [];
  if (amount !== undefined) {
    return Date.now() - Number(amount) * UNIT_SECONDS[unit as keyof typeof UNIT_SECONDS] * 1000;
  }
  throw new AgentqError("usage", `--since ${JSON.stringify(period.slice(0, 80))} is not a period`, {
    hint: "Give a number followed by s, m, h, d or w, such as 12h.",
  });
}
