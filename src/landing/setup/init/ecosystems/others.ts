/** Deno, Ruby and make. */
import { inOrder, kindOfName } from "../kinds.ts";
import { listPaths, type Project } from "../project.ts";
import { ciInstall } from "./ci-install.ts";
import {
  type CiRuns,
  commandLine,
  flagsWithValues,
  inFolder,
  INSTALLS,
  NO_TESTS,
  type Package,
  portable,
  type Recognized,
  REWRITES,
  systemTestsIn,
  type Unusable,
} from "./ecosystem.ts";
import { denoManifest, parseManifest } from "./manifest.ts";
import { reachedText } from "../reach.ts";
import { recipesOf } from "./recipes.ts";
import { purposeOf, scriptHazard } from "./scripts.ts";

export function deno(files: Project, { jobs }: CiRuns): Package | null {
  const manifest = denoManifest(files);
  if (manifest === undefined) return null;
  const { tasks } = manifest;
  // A Node package may have a deno.json only to format its code or to publish it.
  if (parseManifest(files.read("package.json"))?.scripts.test && !tasks.test) return null;

  function task(name: string): Recognized | null {
    const purpose = purposeOf(name);
    if (purpose === undefined || !Object.hasOwn(tasks, name)) return null;
    const run = commandLine(["deno", "task", name]);
    return { purpose, run: scriptHazard(name, purpose, reachedText(files, run)) ?? run };
  }
  const hasTests = listPaths(files, 6).some((path) => /(^|[/_.])test\.m?[jt]sx?$/.test(path));
  const testTask = task("test");
  const test = testTask && "run" in testTask ? testTask.run : hasTests ? "deno test -A" : NO_TESTS;
  return {
    installsFor(checks) {
      // Deno 2 writes these versions, and has this command. A package.json has an install of its own.
      const canInstall = /^\s*"version": *"[4-9]"/m.test(files.read("deno.lock"));
      const install = ciInstall(jobs, "deno", checks) ?? (canInstall ? "deno install" : null);
      return install === null || files.has("package.json") ? [] : [install];
    },
    test,
    managers: ["deno"],
    recognize(words, folder) {
      const [program, action = "", name = ""] = words;
      if (program !== "deno") return null;
      if (action === "install" || action === "cache") return INSTALLS;
      if (action === "task") return folder === "" ? task(name) : null;
      if (!/^(test|lint|check|fmt)$/.test(action)) return null;
      const [purpose, command] = [purposeOf(action)!, commandLine(words)];
      return { purpose, run: scriptHazard(action, purpose, command) ?? inFolder(folder, command) };
    },
  };
}

export function ruby(files: Project, { jobs }: CiRuns): Package | null {
  const { has, read } = files;
  if (!has("Gemfile")) return null;
  const gems = [
    "Gemfile",
    "Gemfile.lock",
    ...files.list("").filter((name) => name.endsWith(".gemspec")),
  ]
    .map(read).join("\n");
  const paths = listPaths(files, 4);
  let test: string | Unusable = NO_TESTS;
  const server = /adapter: *((postg|mysql|trilogy)\w*)/.exec(read("config/database.yml"))?.[1];
  if (server) test = { reason: `config/database.yml names ${server}` };
  else if (gems.includes("rspec") && paths.some((path) => /^spec\/.*_spec\.rb$/.test(path))) {
    test = "bundle exec rspec";
  } else if (has("bin/rails")) test = "bundle exec rails test";
  else if (/TestTask|task\W+test\b/.test(read("Rakefile"))) test = "bundle exec rake test";
  return {
    installsFor: (checks) => [ciInstall(jobs, "bundler", checks) ?? "bundle install"],
    test,
    managers: ["bundler"],
    includes: () => false,
    recognize(words, folder) {
      if (folder !== "") return null;
      const line = words.join(" ").replace(/^bundle exec |^bin\//, "");
      if (/^bundle( install| config|$)/.test(line)) return INSTALLS;
      if (/^rake (rubocop|standard|lint)$/.test(line)) {
        return { purpose: "lint", run: `bundle exec ${line}` };
      }
      const defaults = /\btask\W+default\b(.*)/.exec(read("Rakefile"))?.[1]?.match(/\w\w+/g) ?? [];
      const kinds = inOrder(defaults.map(kindOfName));
      if (
        line === "rake" && !server && defaults.every(kindOfName) && kinds.join() === "tests,lint"
      ) {
        return { purpose: "test", kinds, run: "bundle exec rake" };
      }
      if (
        typeof test === "string" && `${line} `.startsWith(`${test.replace("bundle exec ", "")} `)
      ) {
        const own = portable(words.slice(words[0] === "bundle" ? 3 : 1));
        const paths = own.filter((word, index) => has(word) && !own[index - 1]?.startsWith("-"));
        return {
          purpose: "test",
          run: systemTestsIn(paths.join()) ??
            commandLine(["bundle", "exec", line.split(" ")[0]!, ...own]),
          suite: [test, ...paths, ...flagsWithValues(own, ["--tag", "-t"])].join(" "),
        };
      }
      if (/^(rspec\b|rake( test| spec)?$|rails (\S+ )?test\b)/.test(line)) {
        return { purpose: "test", run: test, suite: "tests" };
      }
      const linter = /^(rubocop|standard)(rb)?\b/.exec(line)?.[1];
      if (linter === undefined || !gems.includes(linter)) return null;
      const rewrites = words.some((word) => /^(-[aAx]|--(auto-?correct|fix).*)$/.test(word));
      const command = commandLine(words.slice(words[0] === "bundle" ? 2 : 0)).replace(/^bin\//, "");
      return { purpose: "lint", run: rewrites ? REWRITES : `bundle exec ${command}` };
    },
  };
}

export function make(files: Project): Package | null {
  const rules = recipesOf(files, "make");
  const target = ["test", "check"].find((name) => rules.has(name));
  if (target === undefined) return null;
  const testScript = reachedText(files, `make ${target}`);
  const test = scriptHazard(target, "test", testScript) ?? `make ${target}`;
  return {
    test,
    testScript,
    recognize: (words, folder) =>
      folder === "" && words[0] === "make" && words.includes(target)
        ? { purpose: "test", run: test }
        : null,
  };
}
