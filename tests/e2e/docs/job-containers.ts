/** Runs the script that opens "Scripting agentq" in stand-ins for containers, which can be destroyed at any moment. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { findPrograms } from "../../acceptance/projects.ts";
import { tempDir, write } from "../../helpers/git.ts";
import { commandRuntimeOptions } from "../../helpers/runtime-options.ts";
import { toolPath } from "../harness/agent.ts";
import { until } from "../harness/scenario.ts";
import { BLOCKS } from "./guide-blocks.ts";

export const SCRIPT =
  BLOCKS.find(({ section }) => section === "scripting.md: Scripting agentq").text;

/** Holds a program at the point that the test has chosen, until the container is destroyed. */
const HOLD = 'hold() { if grep -sqx "$1" "$HOME/hold"; then touch "$HOME/held"; sleep 3600; fi; }';

/** The project's check, under the name that the script uses. */
const NPM = `#!/bin/sh
${HOLD}
[ "$1" = test ] || exit 0
hold check
! grep -h 'is broken' *.txt
`;

/** Its prompt is a file and its kind. It mends a broken line only if the refusal quotes that line. */
const AGENT = `#!/bin/sh
${HOLD}
read -r file kind
refusal=$(cat)
echo "$AGENTQ_KEY" >> "$1"
if [ -z "$refusal" ]; then
  case $kind in
    sound) echo "$AGENTQ_KEY" >> "$file" ;;
    *) echo "$AGENTQ_KEY is broken" >> "$file" ;;
  esac
  hold work
elif grep -q '^<<<<<<<' "$file"; then
  sed -i '/^[<=>|]/d' "$file"
  hold repair
else
  case $kind:$refusal in
    careless:*"$AGENTQ_KEY is broken"*) sed -i 's/ is broken//' "$file" ;;
    hopeless:*) echo "another try" >> "$file" ;;
  esac
  hold repair
fi
`;

function processesWith(variable: string): number[] {
  return readdirSync("/proc").map(Number).filter((pid) => {
    try {
      return readFileSync(`/proc/${pid}/environ`, "latin1").split("\0").includes(variable);
    } catch {
      return false; // It has ended, is somebody else's, or is no process.
    }
  });
}

/** What all containers of one project have in common. */
export function makeImage(url: string) {
  const bin = tempDir();
  for (const [name, path] of Object.entries(findPrograms("jq", "mktemp"))) {
    symlinkSync(path, join(bin, name));
  }
  writeFileSync(join(bin, "npm"), NPM, { mode: 0o755 });
  writeFileSync(join(bin, "agent"), AGENT, { mode: 0o755 });
  const log = join(tempDir(), "agents");
  writeFileSync(log, "");
  return {
    path: `${bin}:${toolPath()}`,
    args: (key: string, prompt: string) => ["-c", SCRIPT, "job.sh", url, key, prompt, "agent", log],
    agentRuns: (key: string) =>
      readFileSync(log, "utf8").split("\n").filter((line) => line === key).length,
  };
}

/** Its requests carry its name in the header `X-Container`. */
export function startContainer(image, name: string) {
  const disk = tempDir();
  write(
    disk,
    ".gitconfig",
    `[user]\nname = ${name}\nemail = ${name}@example.com\n[http]\nextraHeader = X-Container: ${name}\n`,
  );
  const env = {
    PATH: image.path,
    HOME: disk,
    TMPDIR: disk,
    GIT_CONFIG_NOSYSTEM: "1",
    AGENTQ_LEASE_TTL: "5",
    ...commandRuntimeOptions(),
  };
  return {
    name,

    async run(key: string, prompt: string) {
      const child = spawn("/bin/sh", image.args(key, prompt), { cwd: disk, env });
      const output = { stdout: "", stderr: "" };
      child.stdout.on("data", (chunk) => output.stdout += chunk);
      child.stderr.on("data", (chunk) => output.stderr += chunk);
      const [status] = await once(child, "close");
      return { status, ...output };
    },

    holdAt: (point: string) => write(disk, "hold", point),
    isHeld: () => existsSync(join(disk, "held")),

    /** Detached processes leave the process group, but keep their home. */
    async destroy() {
      await until(`the processes of ${name} to end`, () => {
        const pids = processesWith(`HOME=${disk}`);
        // None of them may live to react to another's death.
        for (const signal of ["SIGSTOP", "SIGKILL"]) {
          for (const pid of pids) {
            try {
              process.kill(pid, signal);
            } catch (error) {
              if (error.code !== "ESRCH") throw error;
            }
          }
        }
        return pids.length === 0;
      });
      rmSync(disk, { recursive: true, force: true });
    },
  };
}
