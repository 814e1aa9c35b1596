/** On a terminal, the output of checks takes one line. */
import assert from "node:assert/strict";
import { scenario, until } from "../harness/scenario.ts";
import { onTerminal } from "../owner/helpers.ts";
import { withWorld } from "../submit/world.ts";

const ERASE = "\r\x1b[K";
/** The lines that stay on the screen. */
const screenOf = (text) => text.trimEnd().split("\r\n").map((line) => line.split(ERASE).at(-1));

scenario(
  "a terminal keeps the output of a check or hook only if it fails",
  () =>
    withWorld(async ({ ada }) => {
      await ada(`printf '\\033[32m${"字".repeat(99)}\\n' > wide; echo 'seq 700; cat wide' > noisy`);
      const text = await ada(onTerminal('agentq submit -m One --verify-cmd "sh noisy"'));
      assert.ok(screenOf(text).length <= 10, text);
      assert.match(text, /\x1b\[K\[[^\]]+\] 字{20,36}\r/);

      const refused = await ada(
        `seq -f '#error %g' 99 > two.c; save Two; ${onTerminal("agentq submit")}`,
        1,
      );
      assert.ok(screenOf(refused).length < 70, refused);
      assert.ok(screenOf(await ada(onTerminal("agentq wait --progress"), 1)).length > 100);
      assert.match(screenOf(refused).join("\n"), /two\.c:1.*error/);

      await ada(`printf '#!/bin/sh\\necho Not today; exit 1' > .git/hooks/pre-commit
      chmod +x .git/hooks/pre-commit; echo > two.c`);
      const { text: stopped } = await ada.start(onTerminal("agentq submit -m Two")).done;
      assert.ok(screenOf(stopped).includes("Not today"), stopped);
    }),
);

scenario(
  "a watching lander ends without an error message",
  () =>
    withWorld(async ({ ada, server }) => {
      let hasStarted = false;
      server.intercept = () => {
        hasStarted = true;
        return false;
      };
      const { child, done } = ada.start("exec agentq land --watch");
      await until("its first request", () => hasStarted);
      child.kill("SIGTERM");
      const { status, text } = await done;
      assert.equal(status, 143);
      assert.match(text, /The lander has stopped\.\n$/);
    }),
);
