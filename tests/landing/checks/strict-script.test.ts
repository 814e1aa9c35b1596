/** A failure before a viewer or on an earlier line fails a check, in every shell. Harmless failures stay harmless. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { test } from "node:test";
import { strictScript } from "../../../src/landing/checks/runs/strict-script.ts";
import { tempDir } from "../../helpers/git.ts";

const SHELLS = [["sh"], ["bash", "--posix"], ["busybox", "sh"]]
  .filter(([name, ...flags]) => spawnSync(name, [...flags, "-c", ":"]).status === 0);

/** `t` stands for a test that prints a line and fails. */
function run([name, ...flags], script) {
  const text = `t() { echo FAIL; return 3; }; ${script}`;
  const { status, stdout } = spawnSync(name, [...flags, "-c", text], {
    cwd: tempDir(),
    encoding: "utf8",
  });
  return { status, stdout };
}

const FAILING = [
  "t | tail",
  "t 2>&1 | tail -20",
  "t|/usr/bin/tee log|cat>out",
  "t |\n  # shorter\n  tail",
  "t | grep -v noise | tail",
  "t | head -1",
  "{ seq 200000; t; } | head -1",
  "yes | t | tail",
  "{ echo a; sleep 0.1; echo b; t; } | head -1",
  "cd . && A=1 t | tee log && echo passed",
  "true | tail && t | tail",
  "(cd . && t | tail)",
  "(t | cat) | tail",
  "exec sh -c 'exit 3' | tail",
  "t | tail; code=$?; echo done; exit $code",
  "if true; then t | tail; fi",
  "check() { t | tail; }; check",
  "t <<EOF | tail\ndon't | cat\nEOF",
  "t\ntrue",
  "t; # why\n\ntrue\n",
  "t \\\n  --flag\ntrue",
  "cd . && t\necho done",
  "t && echo passed\necho done",
  "set -e\ncd . && t && echo passed\necho done",
  "t | tail\necho done",
  "[ -d . ] && t\ntrue",
  "out=$(t)\ntrue",
  "(cd . && t)\ntrue",
  "(\n t\n true\n)",
  "{\n t\n true\n} 2>&1 | tail",
  "if true; then t; fi\ntrue",
  "if false; then :\nelif true; then\n t\n true\nelse :\nfi",
  "for c in t true; do\n $c\ndone",
  "for c in t true; do $c; done\ntrue",
  "case a in\n b) ;;\n (a|c) t ;;\nesac\ntrue",
  "cat <<-'EOF' >file\n\t)\n\tEOF\nt\ntrue",
  "t\ntrue\ncode=$?\nexit $code",
  "false || t\ntrue",
  "[[ -n a && -f stale ]] 2>&- && echo found\nt",
  "t >/dev/null 2>&1\ntrue",
  "t 2>/dev/null | tail\ntrue",
  "t 2>/dev/null\ntrue",
  "trap 'kill $server' EXIT\nt &\nwait $!\ntrue",
  "t && { echo passed; }\ntrue",
];

const UNCHANGED = [
  "t",
  "echo a | tail",
  "echo a | tee /missing/log",
  "echo out | cat; { echo err >&2; } 2>&1 | cat",
  "yes | head -1",
  "seq 200000 | head -1",
  "tr -dc a </dev/urandom | head -c 3",
  "echo a | grep b | tail",
  "echo a | grep b | xargs -r false",
  "grep b /dev/null | tee log",
  "t | grep -q FAIL",
  "t | tee log | grep -q FAIL",
  "t | tail || true",
  "t | tee log; grep -q FAIL log",
  "t | tail &\nwait",
  'echo \'a | tail\' "b\n$(t | tail) \\" ${x:-"}"}" `t | cat` \\| cat',
  "rm stale; true",
  "t; true\ntrue",
  "rm stale\ntrue",
  "t || true\ntrue",
  "t\ncode=$?\necho cleaned\nexit $code",
  "t\nif [ $? = 3 ]; then echo expected; fi",
  "set +e\nt\ntrue",
  "set -e\n(t; echo reached)\ntrue",
  "[ -f stale ] && rm stale\ntrue",
  "echo a | grep -q b && t\ntrue",
  "if true; then\n [ -f stale ] && t\nfi\ntrue",
  "files=$(echo a | grep b)\ntrue",
  "t && found=1\ntrue",
  "t && export A=1\necho $A",
  "true && export A=1\necho $A",
  "t && { export A=1; unset B; }\ntrue",
  "while echo a; do :; done | sed 3q",
  "for n in 1 2; do\n t && break\n true\ndone",
  "if t\nthen false\nfi\ntrue",
  "while t\ndo :\ndone\ntrue",
  "{\n t\n t\n} || echo handled\ntrue",
  "tidy() {\n t\n true\n}\ntidy",
  "cat <<EOF\nt\nt | tail\nEOF\necho $((1 + (2))) a#b",
  "cat <<EOF | sh |\necho a\nEOF\ntail",
  "sleep 9 &\nkill $!\nwait $!\necho done",
  "true\ncode=$?\ncp report.xml out/\nexit $code",
  "for n in 1 2; do\n t && { echo ready; break; }\n true\ndone",
  "t && { echo unexpected; exit 1; }\ntrue",
  "grep b /dev/null > found\ntest ! -s found",
  "old=$(pgrep -x no-such-name)\ntrue",
  "tag=$(git describe 2>/dev/null)\ntrue",
  "echo | xargs kill\ntrue",
  "ls *.json | head -3\ntrue",
  'n=0\n[ -z "$BASH" ] || ((n++))\ntrue',
  "echo 'unclosed\ntrue",
  "fi\ntrue",
  `${"( ".repeat(150)}true${" )".repeat(150)}\ntrue`,
];

for (const shell of SHELLS) {
  test(`${shell.join(" ")} loses no failure`, () => {
    for (const script of FAILING) {
      assert.equal(run(shell, strictScript(script)).status, 3, script);
    }
  });

  test(`${shell.join(" ")} does not wait for a daemon behind head`, () => {
    const script = "sh -c 'sleep 600 2>&- & echo $!' | head -1";
    const { status, stdout } = run(shell, strictScript(script));
    process.kill(Number(stdout));
    assert.equal(status, 0);
  });

  test(`${shell.join(" ")} runs other scripts as before`, () => {
    for (const script of UNCHANGED) {
      assert.deepEqual(run(shell, strictScript(script)), run(shell, script), script);
    }
  });
}
