/** With the settings of `init` and a plain `warm`, a machine without a registry or git lands tasks. */
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import fs from "node:fs";
import { createServer } from "node:http";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { findPrograms } from "../acceptance/projects.ts";
import { makeAgent, runJson } from "../e2e/harness/agent.ts";
import { makeOrigin } from "../e2e/harness/origin.ts";
import { scenario } from "../e2e/harness/scenario.ts";
import { commit, git, tempDir, write } from "../helpers/git.ts";
import { condaPrograms, fromDebian, fromNpm } from "./tools.ts";

/** The system's programs, except git. */
function systemWithoutGit(): string {
  const folder = tempDir();
  for (const name of fs.readdirSync("/usr/bin").filter((name) => !name.startsWith("git"))) {
    fs.symlinkSync(join("/usr/bin", name), join(folder, name));
  }
  return folder;
}

async function serve(folder: string) {
  const server = createServer(({ url }, response) =>
    fs.readFile(join(folder, url), (error, data) => response.writeHead(error ? 404 : 200).end(data))
  );
  await new Promise((resolve) => server.listen(0, "127.0.0.1", resolve));
  const close = () => {
    server.closeAllConnections();
    server.close();
  };
  return { url: `http://127.0.0.1:${server.address().port}`, close };
}

/**
 * @param example gets the registry's URL. Its `publish` fills the registry's folder, `prepare` completes the project,
 * and `breaks` makes a test fail. `env` gets the machine's home. With `whyAgain`, each run installs from the manager's cache.
 */
function offlineStory(name: string, example): void {
  scenario(`a warmed project with ${name} lands tasks offline`, async () => {
    const served = tempDir();
    const registry = await serve(served);
    try {
      const { files, path = [], env, publish, prepare = ":", breaks, whyAgain } = example(
        registry.url,
      );
      const PATH = [...path, dirname(findPrograms("node").node), systemWithoutGit()]
        .filter((folder) => !fs.existsSync(join(folder, "git"))).join(":");
      const origin = makeOrigin({ files });
      const machine = () => {
        const agent = makeAgent(origin, { env: { PATH, LANG: "C.UTF-8", AGENTQ_LEASE_TTL: "60" } });
        Object.assign(agent.env, env(agent.env.HOME));
        return agent;
      };
      const shell = (agent, command, cwd = agent.dir) =>
        promisify(execFile)("sh", ["-ec", command], { cwd, env: agent.env });

      const developer = machine();
      await shell(developer, publish, served);
      await shell(developer, prepare);
      commit(developer.dir, "Complete the project", { "NOTES.md": "" });
      git(developer.dir, "push", "-q");
      await runJson(developer, ["init"]);
      await runJson(developer, ["submit", "-m", "Set up agentq"]);

      const container = machine();
      const { outcome, isReady, notes, warnings } = await runJson(container, ["warm"]);
      const expected = whyAgain ? [`the next run will install again, because ${whyAgain}`] : [];
      assert.deepEqual([outcome, isReady, warnings], ["installed", !whyAgain, expected]);
      assert.deepEqual(notes ?? [], []);
      registry.close();
      for (const message of ["Add a note", "Change the note"]) {
        write(container.dir, "NOTES.md", message);
        const { flaky, warnings } = await runJson(container, ["submit", "-m", message]);
        assert.deepEqual([flaky, warnings], [undefined, undefined]);
      }
      const { installs } = await runJson(container, ["stats"]);
      // Maven has no install, and fetches while it checks.
      const hasInstall = fs.readFileSync(join(container.dir, "agentq.json"), "utf8").includes(
        '"install"',
      );
      const count = whyAgain ? 3 : 1;
      assert.equal(installs?.count, hasInstall ? count : undefined);
      await shell(container, breaks);
      assert.equal((await runJson(container, ["submit", "-m", "Break it"], 1)).blame, "ticket");
    } finally {
      registry.close();
    }
  });
}

for (
  const [name, manager, spec] of [
    ["npm", "npm"],
    ["pnpm", "pnpm", "pnpm@10"],
    ["Yarn 1", "yarn", "yarn@1"],
  ]
) {
  offlineStory(`${name} and a prepare script`, (url) => {
    const helper = { name: "helper", version: "1.0.0" };
    const versions = {
      "1.0.0": { ...helper, dist: { tarball: `${url}/helper.tgz`, shasum: "SUM" } },
    };
    return {
      path: spec ? [fromNpm(spec)] : [],
      whyAgain: manager !== "npm" && "package.json has the script prepare",
      env: () => ({
        npm_config_registry: url,
        YARN_REGISTRY: url,
        npm_config_update_notifier: "false",
      }),
      publish: `mkdir package; echo '${JSON.stringify(helper)}' >package/package.json
        echo 'module.exports = 2' >package/index.js; tar -czf helper.tgz package
        echo '${JSON.stringify({ ...helper, "dist-tags": { latest: "1.0.0" }, versions })}' |
          sed s/SUM/$(sha1sum helper.tgz | cut -c-40)/ >helper`,
      prepare: `${manager} install${manager === "npm" ? " --no-audit" : ""}`,
      breaks: "sed -i s/2/3/ source.js",
      files: {
        "package.json": JSON.stringify({
          name: "a",
          scripts: { prepare: "mkdir -p dist && cp source.js dist", test: "node test.js" },
          dependencies: { helper: "1.0.0" },
        }),
        "source.js": 'module.exports = 2 * require("helper")',
        "test.js": 'require("assert").equal(require("./dist/source.js"), 4)',
        ".gitignore": "node_modules\ndist\n",
        ".yarnrc": "disable-self-update-check true\n",
      },
    };
  });
}

offlineStory("Go", (url) => ({
  path: [condaPrograms("go")],
  env: () => ({ CGO_ENABLED: "0", GOPROXY: url, GOSUMDB: "off", GOFLAGS: "-modcacherw" }),
  publish: `m=example.test/dep@v1.0.0 v=example.test/dep/@v/v1.0.0; mkdir -p $m example.test/dep/@v
    echo 'module example.test/dep' | tee $m/go.mod >$v.mod; echo '{"Version":"v1.0.0"}' >$v.info
    echo 'package dep; const Two = 2' >$m/dep.go
    python3 -c "import zipfile; z = zipfile.ZipFile('$v.zip', 'w'); z.write('$m/go.mod'); z.write('$m/dep.go'); z.close()"`,
  prepare: "go mod tidy",
  breaks: "sed -i s/4/5/ a_test.go",
  files: {
    "go.mod": "module a\n\ngo 1.20\n\nrequire example.test/dep v1.0.0\n",
    "a_test.go":
      'package a\n\nimport ("testing"; "example.test/dep")\n\nfunc TestA(t *testing.T) { if 2*dep.Two != 4 { t.Fail() } }\n',
  },
}));

offlineStory("Maven", (url) => {
  fromDebian(
    "maven",
    "junit4",
    "libsurefire-java",
    "libmaven-compiler-plugin-java",
    "libmaven-resources-plugin-java",
  );
  const mirror = `<mirror><id>served</id><mirrorOf>*</mirrorOf><url>${url}/maven</url></mirror>`;
  return {
    env(home) {
      write(home, ".m2/settings.xml", `<settings><mirrors>${mirror}</mirrors></settings>`);
      return { MAVEN_OPTS: `-Duser.home=${home}` };
    },
    publish: "ln -s /usr/share/maven-repo maven",
    breaks: "sed -i s/4/5/ src/test/java/ATest.java",
    files: {
      ".gitignore": "target\n",
      "src/test/java/ATest.java":
        "public class ATest { @org.junit.Test public void a() { org.junit.Assert.assertEquals(4, 2 * 2); } }\n",
      "pom.xml": `<project><modelVersion>4.0.0</modelVersion>
        <groupId>a</groupId><artifactId>a</artifactId><version>1</version>
        <properties><maven.compiler.source>11</maven.compiler.source><maven.compiler.target>11</maven.compiler.target></properties>
        <dependencies><dependency><groupId>junit</groupId><artifactId>junit</artifactId><version>4.x</version></dependency></dependencies>
      </project>`,
    },
  };
});

offlineStory("Bundler", (url) => {
  const gem = (name, more) =>
    `echo 'Gem::Specification.new("${name}", "1.0.0") { |s| s.summary = s.author = "a"; ${more} }' >a.gemspec; gem build a.gemspec`;
  return {
    path: [condaPrograms("ruby")],
    env: (home) => ({ BUNDLE_PATH: join(home, "gems") }),
    // A small gem of this name stands in for RSpec.
    publish:
      `mkdir lib bin gems info; echo 'TWO = 2' >lib/two.rb; echo 'load "spec/a_spec.rb"' >bin/rspec
      ${gem("rspec", 's.files = ["lib/two.rb"]; s.executables = ["rspec"]')}; mv *.gem gems
      printf -- '---\\n1.0.0 |checksum:%s\\n' $(sha256sum gems/*.gem | cut -c-64) >info/rspec
      printf -- '---\\nrspec 1.0.0 %s\\n' $(md5sum info/rspec | cut -c-32) >versions`,
    prepare: "bundle install",
    breaks: "sed -i s/4/5/ spec/a_spec.rb",
    files: {
      Gemfile: `source "${url}"\ngem "rspec"\n`,
      "spec/a_spec.rb": 'require "two"\nexit 2 * TWO == 4\n',
    },
  };
});
