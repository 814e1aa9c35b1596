/**
 * Tiny projects that really build, without a package registry. Each has a module with a function
 * `twice`. The npm and make projects run whatever is in their ignored output folder, as many real ones do.
 */
import { execFileSync } from "node:child_process";
import { mkdirSync, realpathSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { tempDir, write } from "../helpers/git.ts";

export interface Project {
  /** The programs that the build needs, by name, besides a shell and coreutils. */
  programs(): Record<string, string>;
  readonly env: Record<string, string>;
  create(dir: string): void;
  /** The file that defines `twice`. */
  readonly module: string;
  /** A test that sleeps, and then expects `twice(2)` to be `expected`. */
  test(name: string, expected: number, seconds: number): [path: string, text: string];
  /** How a person tests a fresh clone. */
  readonly command: string;
}

export function findPrograms(...names: string[]): Record<string, string> {
  // Bun can put itself on PATH under the name of node.
  const PATH = process.env.PATH.split(":").filter((dir) => !dir.includes("bun-node")).join(":");
  const find = (name: string) =>
    execFileSync("sh", ["-c", `command -v ${name}`], { env: { PATH }, encoding: "utf8" }).trim();
  return Object.fromEntries(names.map((name) => [name, realpathSync(find(name))]));
}

const NPM_ENV = {
  npm_config_offline: "true",
  npm_config_audit: "false",
  npm_config_fund: "false",
  npm_config_update_notifier: "false",
};

/** Packs a package into the project's vendor/ folder, and adds it with `npm install`. */
export function addDependency(dir: string, name: string, code: string, ...flags: string[]): void {
  const source = tempDir();
  write(source, "package/package.json", JSON.stringify({ name, version: "1.0.0" }));
  write(source, "package/index.js", `exports.${name} = ${code};\n`);
  write(source, "package/index.d.ts", `export function ${name}(...values: number[]): void;\n`);
  mkdirSync(join(dir, "vendor"), { recursive: true });
  execFileSync("tar", ["-czf", join(dir, `vendor/${name}.tgz`), "-C", source, "package"]);
  execFileSync("npm", ["install", "--package-lock-only", ...flags, `./vendor/${name}.tgz`], {
    cwd: dir,
    env: { ...NPM_ENV, PATH: process.env.PATH, HOME: source },
  });
}

export const npm: Project = {
  programs: () => ({
    ...findPrograms("node", "npm"),
    tsc: join(import.meta.dirname, "../../node_modules/typescript/bin/tsc"),
  }),
  env: NPM_ENV,
  create(dir) {
    const manifest = { name: "example", private: true, scripts: { test: "tsc && node test.js" } };
    const compilerOptions = { rootDir: "src", outDir: "dist", module: "node16", lib: ["es5"] };
    write(dir, "package.json", `${JSON.stringify(manifest, null, 2)}\n`);
    write(dir, "tsconfig.json", JSON.stringify({ compilerOptions }));
    write(dir, ".gitignore", "node_modules/\ndist/\n");
    write(dir, this.module, "export const twice = (n: number): number => 2 * n;\n");
    write(
      dir,
      "test.js",
      'require("./dist/twice.js");\n' +
        'for (const name of require("fs").readdirSync("dist")) require(`./dist/${name}`);\n',
    );
    addDependency(dir, "equal", 'require("assert").strictEqual');
    addDependency(dir, "delay", "(seconds) => setTimeout(() => {}, seconds * 1000)", "--save-dev");
  },
  module: "src/twice.ts",
  test: (name, expected, seconds) => [
    `src/${name}.test.ts`,
    `import { delay } from "delay";
import { equal } from "equal";
declare const require: (path: string) => { twice(n: number): number };
delay(${seconds});
equal(require("./twice.js").twice(2), ${expected});
`,
  ],
  command: "npm ci && npm test",
};

export const pytest: Project = {
  programs: () => ({ python3: "/usr/bin/python3" }),
  // In its virtual environment, pip finds Debian's pytest and needs no index.
  env: { PYTHONPATH: "/usr/lib/python3/dist-packages", PIP_NO_INDEX: "1" },
  create(dir) {
    write(dir, ".gitignore", ".venv/\n__pycache__/\n.pytest_cache/\n");
    write(dir, this.module, "def twice(n):\n    return 2 * n\n");
  },
  module: "twice.py",
  test: (name, expected, seconds) => [
    `test_${name}.py`,
    `import time
from twice import twice

def test_${name}():
    time.sleep(${seconds})
    assert twice(2) == ${expected}
`,
  ],
  command: "python3 -m pytest",
};

const MAKEFILE = `.PHONY: test
test: $(patsubst %.c,build/%.o,$(wildcard *.c))
\tcc -o build/test build/*.o && build/test

build/%.o: %.c
\t@mkdir -p build
\tcc -c -o $@ $<

build/main.o: twice.h
`;

export const make: Project = {
  programs: () => findPrograms("make", "cc", "as", "ld"),
  env: {},
  create(dir) {
    write(dir, "Makefile", MAKEFILE);
    write(dir, ".gitignore", "build/\n");
    write(dir, "main.c", '#include "twice.h"\nint main(void) { return twice(0); }\n');
    write(dir, this.module, "static int twice(int n) { return 2 * n; }\n");
  },
  module: "twice.h",
  test: (name, expected, seconds) => [
    `test_${name}.c`,
    `#include <assert.h>
#include "twice.h"
unsigned sleep(unsigned);
__attribute__((constructor)) static void test_${name}(void) {
  sleep(${seconds});
  assert(twice(2) == ${expected});
}
`,
  ],
  command: "make test",
};

/** It needs no program but a shell. `init` cannot detect its command. */
export const shellScripts: Project = {
  programs: () => ({}),
  env: {},
  create(dir) {
    write(dir, "check.sh", 'for file in test_*.sh; do sh -e "$file" || exit; done\n');
    write(dir, this.module, "twice() { echo $((2 * $1)); }\n");
  },
  module: "twice.sh",
  test: (name, expected, seconds) => [
    `test_${name}.sh`,
    `. ./twice.sh
sleep ${seconds}
test "$(twice 2)" = ${expected} || { echo "FAILED: ${name}"; exit 1; }
`,
  ],
  command: "sh check.sh",
};
