/** Writes the fixtures of what `init` adds to a project. */
import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { git } from "../../helpers/git.ts";
import { archive, checkout, fixture, landingPlace } from "./release.ts";

/** By 0.16.0: the files that `init` adds to a project with a Makefile. */
export function writeSetUp(): void {
  const { clone, agentq } = landingPlace({ "Makefile": ".PHONY: test\ntest:\n\t@cc main.c\n" });
  agentq(["init"]);
  archive("set-up", clone, ...git(clone, "ls-files", "--others").split("\n"));
}

/** By 0.6.0, 0.16.0 and 0.17.0: the texts that `init` could write. */
export async function writeInstructions(): Promise<void> {
  const setup = join(checkout, "src/landing/setup");
  // Up to 0.12, they were one folder higher.
  const folder = existsSync(`${setup}/instructions.ts`) ? setup : `${setup}/init`;
  const { AGENTS_SECTION, SKILL, approvalInstructions } = await import(`${folder}/instructions.ts`);
  const { LABEL_INSTRUCTIONS } = await import(`${folder}/workflow.ts`);
  const approvals = ["github", "gitlab", "gitea"].map((host) => [host, approvalInstructions(host)]);
  const texts = {
    section: AGENTS_SECTION,
    skill: SKILL,
    label: LABEL_INSTRUCTIONS,
    approvals: Object.fromEntries(approvals),
  };
  writeFileSync(fixture("instructions.json.gz"), gzipSync(JSON.stringify(texts)));
}
