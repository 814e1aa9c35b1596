/** A shallow lander's checkout follows its own clone, whoever used the private repository before. */
import { git, write } from "../../helpers/git.ts";
import { agentCommit, makeAgent, runJson } from "../harness/agent.ts";
import { WITH_GIT } from "../harness/lfs.ts";
import { makeOrigin } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";

scenario(
  "checks follow a shallow clone's current autocrlf, exclude and attributes settings",
  async () => {
    const a = makeAgent(makeOrigin({ files: { text: "x\n" } }), {
      env: WITH_GIT,
      clone: ["--depth=1"],
    });
    let round = 0;
    const lands = async (bytes: number, check: string) => {
      agentCommit(a, { round: `${round++}` });
      await runJson(a, [
        "submit",
        "--verify-cmd",
        `[ $(wc -c <text) = ${bytes} ] && git diff --exit-code && ${check}`,
      ]);
    };
    await lands(2, "pwd | grep /clones/ && [ $(git remote -v | wc -l) = 2 ]");
    git(a.dir, "config", "core.autocrlf", "true");
    write(a.dir, ".git/info/exclude", "target\n");
    await lands(3, "mkdir -p target && touch target/CACHEDIR.TAG && git check-ignore target");
    git(a.dir, "config", "--unset", "core.autocrlf");
    await lands(2, "[ -e target ]");
    write(a.dir, ".git/info/attributes", "text eol=crlf\n");
    await lands(3, "git check-attr eol text | grep crlf");
    write(a.dir, ".git/info/attributes", "");
    write(a.dir, ".git/info/exclude", "");
    await lands(2, "[ ! -e target ]");
  },
);
