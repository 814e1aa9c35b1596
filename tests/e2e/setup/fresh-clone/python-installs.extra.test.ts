/** After `warm`, Python projects land without an index, and every run builds their own packages and nothing else. */
import assert from "node:assert/strict";
import fs from "node:fs";
import process from "node:process";
import { tempDir, write } from "../../../helpers/git.ts";
import { run, runJson } from "../../harness/agent.ts";
import { scenario } from "../../harness/scenario.ts";
import { served } from "../project.ts";
import { startRegistry } from "./registry.ts";

const pyproject = (name, rest = "") =>
  '[build-system]\nrequires = ["hatchling"]\nbuild-backend = "hatchling.build"\n' +
  `[project]\nname = "${name}"\nversion = "1"\n${rest}`;

const FILES = {
  "pyproject.toml": pyproject(
    "shop",
    '[dependency-groups]\ndev = ["prices"]\n[tool.uv.sources]\nprices = { path = "prices" }\n',
  ),
  "src/shop/__init__.py": "",
  "prices/pyproject.toml": pyproject("prices"),
  "prices/src/prices/__init__.py": "value = 1\n",
  "lists/top": "-r outside\n./prices\n",
  "lists/outside": "iniconfig\n",
  "check.py": "import iniconfig, prices, shop\nassert prices.value > 0\n",
  ".gitignore": ".venv\nuv.lock\n__pycache__\n",
};

const INSTALLS = {
  "uv sync and uv pip": [
    ["uv sync", "uv pip install -r lists/outside"],
    "uvx pytest --version && uv run --no-sync --with colorama python -c 'import colorama'",
  ],
  "two calls of pip": [["pip install -r lists/top", "python -m pip install -e ."], "true"],
};

for (const [name, [install, tools]] of Object.entries(INSTALLS)) {
  scenario(`${name} work offline after warm`, async () => {
    const registry = await startRegistry(tempDir(), process.env.TEST_UV);
    const installedAt = `${tempDir()}/times`;
    const noteTime = "import os, sys; print(os.stat(sys.prefix + '/pyvenv.cfg').st_mtime_ns)";
    const verify = [`python -c "${noteTime}" >>${installedAt} && python check.py`, tools];
    const settings = JSON.stringify({ requires: "0.17", install, verify, retries: 0 });
    const { agent } = await served({ ...FILES, "agentq.json": settings });
    const bin = tempDir();
    fs.symlinkSync(`${process.env.TEST_UV}x`, `${bin}/uvx`);
    Object.assign(agent.env, registry.env, {
      PATH: `${bin}:${registry.env.PATH}`,
      ...{ PIP_INDEX_URL: registry.env.UV_DEFAULT_INDEX, PIP_CONFIG_FILE: "/dev/null" },
      ...{ PIP_RETRIES: "0", PIP_DISABLE_PIP_VERSION_CHECK: "1", UV_HTTP_RETRIES: "0" },
      // An image that was made for production.
      ...{ UV_NO_DEV: "1", UV_FROZEN: "1", VIRTUAL_ENV: tempDir(), PIP_TARGET: tempDir() },
    });
    await runJson(agent, ["warm"]).finally(registry.close);

    for (const [value, outcome] of [[2, "landed"], [0, "refused"]]) {
      write(agent.dir, "prices/src/prices/__init__.py", `value = ${value}\n`);
      const { json, stdout } = await run(agent, ["submit", "--json", "-m", `Charge ${value}`]);
      assert.equal(json.outcome, outcome, stdout);
    }
    const times = fs.readFileSync(installedAt, "utf8").trim().split("\n");
    assert.ok(times.length >= 2);
    assert.equal(new Set(times).size, 1, "The environment was made only once.");
  });
}

scenario("a dependency goes when an included list of any name drops it", async () => {
  const registry = await startRegistry(tempDir(), process.env.TEST_UV);
  try {
    const settings = {
      ...{ requires: "0.17", retries: 0 },
      ...{ install: "uv pip install -r lists/top -e .", verify: "python check.py" },
    };
    const { agent } = await served({ ...FILES, "agentq.json": JSON.stringify(settings) });
    Object.assign(agent.env, registry.env);
    await runJson(agent, ["warm", "--checks"]);
    write(agent.dir, "lists/outside", "colorama\n");
    const { json, stdout } = await run(agent, ["submit", "--json", "-m", "Drop a dependency"]);
    assert.equal(json.outcome, "refused");
    assert.match(stdout, /No module named 'iniconfig'/);
  } finally {
    registry.close();
  }
});

scenario("a dependency goes when a module that the build reads drops it", async () => {
  const registry = await startRegistry(tempDir(), process.env.TEST_UV);
  try {
    const settings = {
      ...{ requires: "0.17", retries: 0 },
      ...{ install: "uv pip install -e .", verify: "python -c 'import iniconfig'" },
    };
    const hook = (needs) =>
      "from hatchling.metadata.plugin.interface import MetadataHookInterface\n" +
      "class Hook(MetadataHookInterface):\n" +
      `    def update(self, metadata): metadata["dependencies"] = ${JSON.stringify(needs)}\n`;
    const dynamic = 'dynamic = ["dependencies"]\n[tool.hatch.metadata.hooks.custom]\n';
    const { agent } = await served({
      ...FILES,
      "pyproject.toml": pyproject("shop", dynamic),
      "hatch_build.py": hook(["iniconfig"]),
      "agentq.json": JSON.stringify(settings),
    });
    Object.assign(agent.env, registry.env);
    await runJson(agent, ["warm", "--checks"]);
    write(agent.dir, "hatch_build.py", hook([]));
    const { json, stdout } = await run(agent, ["submit", "--json", "-m", "Drop a dependency"]);
    assert.equal(json.outcome, "refused");
    assert.match(stdout, /No module named 'iniconfig'/);
  } finally {
    registry.close();
  }
});
