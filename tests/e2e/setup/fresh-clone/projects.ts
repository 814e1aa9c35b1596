/** Small projects whose own build matters, and changes to them. Only a fresh clone says which changes are good. */

/** Null removes a file. */
export type Files = Readonly<Record<string, string | null>>;

export interface Project {
  readonly files: Readonly<Record<string, string>>;
  /** Writes the lock file. */
  readonly lock: string;
  /** The steps of its CI. */
  readonly ci: readonly string[];
  /** If set, `agentq.json` has only this check, and `init` does not run. */
  readonly verify?: string;
  /** If set, the project has no settings, and each task brings the steps of its CI as `--verify-cmd`. */
  readonly hasOnlyOwnCheck?: boolean;
  /** Makes the `.venv` of the agent's clone, which the agent activates. */
  readonly ownEnvironment?: string;
  /** Each gets a number that no earlier change has had. */
  readonly changes: Readonly<Record<string, (n: number) => Files>>;
}

const lines = (...all: string[]): string => `${all.join("\n")}\n`;

const pyproject = (name: string, ...rest: string[]): string =>
  lines(
    "[build-system]",
    'requires = ["hatchling"]',
    'build-backend = "hatchling.build"',
    "[project]",
    `name = "${name}"`,
    'requires-python = ">=3.12"',
    ...rest,
  );

const PYTEST = '[dependency-groups]\ndev = ["pytest"]';
const UV = { lock: "uv lock", ci: ["uv sync --locked", "uv run pytest"] };
const NPM = {
  lock: "npm install --package-lock-only --ignore-scripts",
  ci: ["npm ci", "npm test"],
};

const pythonModule = (n: number): string => `value = ${n}\n`;
const pythonTest = (module: string, n: number): Files => ({
  "tests/test_value.py": lines(`from ${module} import value`, `def test(): assert value == ${n}`),
});
const script = (n: number): string => `module.exports = ${n};\n`;
const scriptTest = (module: string, n: number): Files => ({
  "a.test.js": lines('require("outside");', `require("assert").equal(require("${module}"), ${n});`),
});

const manifest = (name: string, scripts: object, rest: object = {}): string =>
  JSON.stringify({ name, version: "1.0.0", scripts, ...rest });
const topManifest = (scripts: object, rest: object = {}): string =>
  manifest("shop", { ...scripts, test: "node a.test.js" }, {
    dependencies: { outside: "1.0.0" },
    ...rest,
  });

const plainUv: Project = {
  ...UV,
  files: {
    "pyproject.toml": pyproject("shop", 'version = "1.0"', 'readme = "README.md"', PYTEST),
    "README.md": "# Shop\n",
    "src/shop/__init__.py": pythonModule(0),
    ...pythonTest("shop", 0),
  },
  changes: {
    "edit a module and its test": (n) => ({
      "src/shop/__init__.py": pythonModule(n),
      ...pythonTest("shop", n),
    }),
    "move the readme": () => ({ "README.md": null, "docs/README.md": "# Shop\n" }),
  },
};

const uvWithPath: Project = {
  ...UV,
  files: {
    "pyproject.toml": pyproject(
      "shop",
      'version = "1.0"',
      'dependencies = ["prices"]',
      PYTEST,
      "[tool.uv.sources]",
      'prices = { path = "libs/prices" }',
    ),
    "src/shop/__init__.py": "",
    "libs/prices/pyproject.toml": pyproject("prices", 'version = "1.0"'),
    "libs/prices/src/prices/__init__.py": pythonModule(0),
    ...pythonTest("prices", 0),
  },
  changes: {
    "edit the dependency and its test": (n) => ({
      "libs/prices/src/prices/__init__.py": pythonModule(n),
      ...pythonTest("prices", n),
    }),
    "edit only the dependency": (n) => ({
      "libs/prices/src/prices/__init__.py": pythonModule(n),
    }),
  },
};

const plainNpm: Project = {
  ...NPM,
  files: { "package.json": topManifest({}), "index.js": script(0), ...scriptTest("./index", 0) },
  changes: {
    "edit a module and its test": (n) => ({ "index.js": script(n), ...scriptTest("./index", n) }),
    "edit only a module": (n) => ({ "index.js": script(n) }),
  },
};

const crate = (...rest: string[]): string =>
  lines("[package]", 'name = "shop"', 'version = "1.0.0"', 'edition = "2021"', ...rest);
const rustModule = (n: number): string => `pub const VALUE: u32 = ${n};\n`;
const rustTest = (n: number): Files => ({
  "tests/value.rs": lines(
    `#[test] fn value() { assert_eq!(shop::VALUE, ${n}); }`,
    '#[test] fn tool() { std::process::Command::new("target/debug/tool").status().unwrap(); }',
  ),
});

export const PROJECTS = {
  "uv with only verify": {
    ...UV,
    verify: "uv run pytest",
    files: {
      "pyproject.toml": pyproject("shop", 'version = "1.0"', 'dependencies = ["colorama"]', PYTEST),
      "src/shop/__init__.py": `import colorama\n${pythonModule(0)}`,
      ...pythonTest("shop", 0),
    },
    changes: {
      "edit a module and its test": (n) => ({
        "src/shop/__init__.py": `import colorama\n${pythonModule(n)}`,
        ...pythonTest("shop", n),
      }),
      "remove a dependency that is in use": () => ({
        "pyproject.toml": pyproject("shop", 'version = "1.0"', PYTEST),
      }),
    },
  },
  "an editable install of the agent's clone": {
    ...plainUv,
    verify: "pytest",
    ownEnvironment: "uv sync --locked",
    changes: {
      "edit a module and its test": plainUv.changes["edit a module and its test"]!,
      "edit only a module": (n) => ({ "src/shop/__init__.py": pythonModule(n) }),
      "remove the package": () => ({ "src/shop/__init__.py": null }),
    },
  },
  Cargo: {
    lock: "cargo generate-lockfile",
    ci: ["cargo test --locked"],
    files: {
      "Cargo.toml": crate("[[bin]]", 'name = "tool"', 'path = "tool.rs"'),
      "tool.rs": "fn main() {}\n",
      "src/lib.rs": rustModule(0),
      ...rustTest(0),
    },
    changes: {
      "edit a module and its test": (n) => ({ "src/lib.rs": rustModule(n), ...rustTest(n) }),
      "edit only a module": (n) => ({ "src/lib.rs": rustModule(n) }),
      "remove a program that a test runs": () => ({ "Cargo.toml": crate() }),
    },
  },
  "plain uv": plainUv,
  "uv with a version file": {
    ...UV,
    files: {
      "pyproject.toml": pyproject(
        "shop",
        'dynamic = ["version"]',
        PYTEST,
        "[tool.hatch]",
        'version.path = "release.py"',
        'build.hooks.version.path = "src/shop/_version.py"',
      ),
      "release.py": '__version__ = "0"\n',
      "src/shop/__init__.py": lines("from ._version import VERSION", "value = int(VERSION)"),
      ...pythonTest("shop", 0),
    },
    changes: {
      "raise the version and its test": (n) => ({
        "release.py": `__version__ = "${n}"\n`,
        ...pythonTest("shop", n),
      }),
      "add a module": (n) => ({ [`src/shop/part${n}.py`]: pythonModule(n) }),
      "raise only the version": (n) => ({ "release.py": `__version__ = "${n}"\n` }),
    },
  },
  "uv with a path dependency and only verify": { ...uvWithPath, verify: "uv run pytest" },
  "plain npm": plainNpm,
  "npm with only --verify-cmd": {
    ...NPM,
    ci: ["npm install", "node a.test.js"],
    hasOnlyOwnCheck: true,
    files: {
      "package.json": topManifest({ postinstall: "sh patch.sh" }),
      "patch.sh": "echo 'module.exports = 0' >node_modules/outside/patch.js\n",
      ...scriptTest("outside/patch", 0),
    },
    changes: {
      "edit the patch and its test": (n) => ({
        "patch.sh": `echo 'module.exports = ${n}' >node_modules/outside/patch.js\n`,
        ...scriptTest("outside/patch", n),
      }),
      "drop a patch that is in use": () => ({ "patch.sh": "" }),
    },
  },
  "npm with a member that keeps build state": {
    ...NPM,
    files: {
      "package.json": topManifest({ postinstall: "npm run build --workspaces" }, {
        workspaces: ["packages/*"],
      }),
      "packages/core/package.json": manifest("core", { build: "compile" }, { main: "dist" }),
      "packages/core/source.js": script(0),
      ...scriptTest("core", 0),
    },
    changes: {
      "add a document": (n) => ({ [`notes-${n}.txt`]: "" }),
      "edit only the member": (n) => ({ "packages/core/source.js": script(n) }),
    },
  },
} satisfies Record<string, Project>;

/** With a workflow, and without a lock file. */
export const filesOf = ({ files, ci }: Project): Record<string, string> => ({
  ...files,
  ".gitignore": lines(".venv", "__pycache__", "_version.py", "node_modules", "dist", "target"),
  ".github/workflows/ci.yml": lines(
    "on: [push, pull_request]",
    "jobs:",
    "  test:",
    "    runs-on: ubuntu-latest",
    "    steps:",
    "      - uses: actions/checkout@v4",
    ...ci.map((step) => `      - run: ${step}`),
  ),
});
