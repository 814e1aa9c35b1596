/**
 * Names a project's checkouts. Docker Compose names its containers, volumes and images after the folder, so projects
 * must differ in it. It stays the same from run to run, so that `docker compose down` finds what a stopped run has left.
 */
import fs from "node:fs";
import { basename, dirname, join } from "node:path";
import { namesIn } from "../../../git/files.ts";
import { readMark } from "../../../git/worktree/worktree-admin.ts";
import { hash } from "../../../platform/hash.ts";
import { quietly } from "../../../platform/quietly.ts";
import { removeNamed, SPARE } from "./unused-checkouts.ts";

/** Up to 0.16, every project had this name. */
const COMMON = "verify";
const HAS_COMMON_NAME = new RegExp(`^(${SPARE})?${COMMON}(-\\d+)?$`);
/** The first checkout of any project. Runs beside it get a number after the name. */
export const FIRST_CHECKOUT = new RegExp(`^${COMMON}(-[a-p]{6})?$`);

/**
 * A checkout with the common name keeps it, and so its installation, unless Compose would use the name. One that was
 * warmed always keeps it, because its container may be unable to install.
 * @param address see `addressOf`
 */
export function checkoutName(pool: string, address: string): string {
  // Digits would look like the number of a checkout.
  const letters = hash("sha256", address).slice(0, 6).replace(/\d/g, (n) => "ghijklmnop"[+n]!);
  const [own, common] = [`${COMMON}-${letters}`, join(pool, COMMON)];
  const files = fs.existsSync(join(pool, own)) ? [] : namesIn(common);
  const usesCompose = files.some((name) => /compose.*\.ya?ml$/.test(name));
  return files.length > 0 && (!usesCompose || fs.existsSync(`${common}.warmed`)) ? COMMON : own;
}

/** Removes the idle checkouts that have the common name, and their git directories, once `name` has replaced it. */
export function removeReplaced(pools: readonly string[], name: string, commonDir: string): void {
  if (HAS_COMMON_NAME.test(name)) return;
  for (const pool of pools) removeNamed(pool, (one) => HAS_COMMON_NAME.test(one));
  const admin = join(commonDir, "worktrees");
  for (const id of namesIn(admin).filter((one) => /^verify(-?\d+)?$/.test(one))) {
    quietly(() => {
      const gitDir = join(admin, id);
      const path = dirname(fs.readFileSync(join(gitDir, "gitdir"), "utf8").trim());
      const isGone = HAS_COMMON_NAME.test(basename(path)) && !fs.existsSync(path) &&
        !fs.existsSync(join(gitDir, "locked"));
      if (isGone && readMark(gitDir) !== null) fs.rmSync(gitDir, { recursive: true });
    });
  }
}
