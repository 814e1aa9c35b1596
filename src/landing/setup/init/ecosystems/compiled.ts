/** Ecosystems whose build tool fetches the dependencies by itself. */
import { type CheckKind, inOrder } from "../kinds.ts";
import { listPaths, type Project } from "../project.ts";
import { resolve } from "../shell.ts";
import { assignmentsOf, ciInstall } from "./ci-install.ts";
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
} from "./ecosystem.ts";

export function cargo({ has, read }: Project, { jobs }: CiRuns): Package | null {
  if (!has("Cargo.toml")) return null;
  const isWorkspace = /^\[workspace[\].]/m.test(read("Cargo.toml"));
  const scope = isWorkspace ? " --workspace" : "";
  return {
    // Without `--locked`, cargo updates a stale lock file in the checkout, and the tests pass.
    installsFor: (checks) =>
      has("Cargo.lock")
        ? [ciInstall(jobs, "cargo", checks, "--locked") ?? "cargo fetch --locked"]
        : [ciInstall(jobs, "cargo", checks) ?? "cargo fetch"],
    test: `cargo test${scope}`,
    compile: `cargo check${scope}`,
    managers: ["cargo"],
    includes: () => isWorkspace,
    recognize(words, folder) {
      const [program, action = ""] = words;
      if (program !== "cargo" || words.some((word) => /^--(target|manifest-path)\b/.test(word))) {
        return null;
      }
      if (action === "fetch") return INSTALLS;
      if (action === "test" || action === "nextest") return cargoTest(words, folder, isWorkspace);
      if (!/^(fmt|clippy|check|build)$/.test(action)) return null;
      const rewrites = action === "fmt" ? !words.includes("--check") : words.includes("--fix");
      return {
        purpose: action === "fmt" ? "lint" : "build",
        kinds: [action === "fmt" || action === "clippy" ? "lint" : "build"],
        run: rewrites ? REWRITES : inFolder(folder, commandLine(words)),
      };
    },
  };
}

function cargoTest(words: readonly string[], folder: string, isWorkspace: boolean): Recognized {
  const own = portable(words);
  const packages = (list: readonly string[]) => flagsWithValues(list, ["-p", "--package"]);
  // A variable may name each package in turn.
  if (isWorkspace && packages(own).length < packages(words).length) {
    own.splice(words[1] === "test" ? 2 : 3, 0, "--workspace");
  }
  const part = [
    ...flagsWithValues(own, ["-p", "--package", "--test", "--bin"]),
    ...own.filter((word) => /^--(lib|bins|doc|examples)$/.test(word)),
  ];
  return {
    purpose: "test",
    run: inFolder(folder, commandLine(own)),
    suite: [folder, ...part, own.some((word) => /^--(workspace|all)$/.test(word))].join(" "),
    isPartial: folder !== "" || part.length > 0,
  };
}

function goTest(files: Project, options: readonly string[], folder: string): Recognized {
  const own = portable(options);
  // With its own words dropped, it would take the packages that are appended.
  if (own.at(-1) === "-args") own.pop();
  const named = own.filter((word) => /^\.(\/[\w/-]*(\.\.\.)?)?$/.test(word));
  const packages = named.length > 0 ? named : ["./..."];
  const filters = flagsWithValues(own, ["-tags", "-run"]);
  const isNamed = (path: string) =>
    packages.map((name) => resolve(folder, name)).some((name) =>
      name.endsWith("...") ? path.startsWith(name.slice(0, -3)) : name === resolve(path, "..")
    );
  const command = commandLine(["go", "test", ...own, ...named.length > 0 ? [] : packages]);
  return {
    purpose: "test",
    run: (named.includes("./...") ? null : systemTestsIn(own.join(" "))) ??
      inFolder(folder, command),
    suite: [folder, ...packages, ...filters].join(" "),
    isPartial: /-run/.test(filters.join()) ||
      !listPaths(files, 8).filter((path) => path.endsWith("_test.go")).every(isNamed),
  };
}

export function go(files: Project): Package | null {
  // Without a package, `go test ./...` fails. Such a module only pins tools.
  if (!files.has("go.mod") || !listPaths(files, 5).some((path) => path.endsWith(".go"))) {
    return null;
  }
  return {
    installsFor(checks, project) {
      // A machine need not have a build tool that no check is known to call.
      const call = checks.find(({ words }) => /^(go|gotestsum)$/.test(words[0] ?? ""));
      // In a workspace, the command also asks the proxy for sibling modules, which may be unpublished.
      const isWorkspace = files.has("go.work") || project.has("go.work");
      if (call === undefined || isWorkspace || files.has("vendor/modules.txt")) return [];
      return [[...assignmentsOf(call), "go mod download"].join(" ")];
    },
    test: "go test ./...",
    compile: "go build ./...",
    managers: ["go"],
    includes: () => false,
    recognize(words, folder) {
      const [program, action] = words;
      if (program === "gotestsum" || (program === "go" && action === "test")) {
        if (words.some((word) => /^-(bench|fuzz|c)(=|$)/.test(word))) return null;
        // gotestsum writes reports, and passes the words after `--` to `go test`.
        const start = program === "go" ? 2 : words.indexOf("--") + 1 || words.length;
        return goTest(files, words.slice(start), folder);
      }
      if (program !== "go") return null;
      if (action === "mod" || action === "install") return INSTALLS;
      if (action !== "vet" && action !== "build") return null;
      // The output could be outside the checkout.
      if (words.includes("-o")) return null;
      return {
        purpose: action === "vet" ? "lint" : "build",
        run: inFolder(folder, commandLine(words)),
      };
    },
  };
}

export function maven({ has, read, list }: Project): Package | null {
  if (!has("pom.xml")) return null;
  const mvn = `${
    has("mvnw") && has(".mvn/wrapper/maven-wrapper.properties") ? "./mvnw" : "mvn"
  } -B`;
  // The flag applies to each module, and some modules rightly have no tests.
  const isStrict = list("src/test").length > 0 && !/<modules>|failsafe/.test(read("pom.xml"));
  const strict = isStrict ? ["-DfailIfNoTests"] : [];
  return {
    test: [mvn, "test", ...strict].join(" "),
    compile: `${mvn} test-compile`,
    recognize([program = "", ...rest]) {
      if (!/^(mvn|\.\/mvnw)$/.test(program)) return null;
      if (rest.some((word) => /^-D(skipTests|maven\.test\.skip)(=true)?$/.test(word))) return null;
      // `install` would put unlanded work into the machine's repository, and other goals may publish it.
      const own = portable(rest).filter((word, index, all) =>
        /^-(?!B$)|^(clean|compile|test|package|verify|install|\w+:check)$/.test(word) ||
        /^(-(pl|[PfTsD])|--(projects|file|settings|activate-profiles))$/.test(all[index - 1] ?? "")
      ).map((word) => word === "install" ? "verify" : word);
      const lints = own.some((word) => word.endsWith(":check"));
      if (!own.some((word) => /^(test|package|verify)$/.test(word))) {
        return lints ? { purpose: "lint", run: `${mvn} ${commandLine(own)}` } : null;
      }
      return {
        purpose: "test",
        run: `${mvn} ${commandLine([...own, ...strict])}`,
        kinds: lints ? ["tests", "lint"] : ["tests"],
        suite: [lints, ...flagsWithValues(own, ["-pl", "--projects", "-f", "-Dtest"])].join(" "),
      };
    },
  };
}

function kindOfGradleTask(task: string): CheckKind | undefined {
  if (task === "test") return undefined;
  return /^(build|assemble|check)$/.test(task) ? "build" : "lint";
}

export function gradle({ has }: Project): Package | null {
  const scripts = ["settings", "build"].flatMap((name) => [`${name}.gradle`, `${name}.gradle.kts`]);
  if (!scripts.some(has)) return null;
  const hasWrapper = has("gradlew") && has("gradle/wrapper/gradle-wrapper.jar");
  // A daemon would be stopped with the run that started it, even while it serves another.
  const gradle = `${hasWrapper ? "./gradlew" : "gradle"} --no-daemon`;
  return {
    test: `${gradle} test`,
    compile: `${gradle} assemble`,
    cache: ["/.gradle"],
    recognize([program = "", ...rest]) {
      if (!/^(gradle|\.\/gradlew)$/.test(program)) return null;
      const own = portable(rest).filter((word) => !/^--(no-)?daemon$/.test(word));
      const skipped = flagsWithValues(own, ["-x", "--exclude-task"]);
      const tasks = own.filter((word) =>
        !word.startsWith("-") && !skipped.includes(word) && word !== "clean"
      );
      const isKnown = (task: string) =>
        /^(test|check|build|assemble|lint|detekt|\w+Check)$/.test(task);
      if (tasks.length === 0 || !tasks.every(isKnown)) return null;
      const runsTests = tasks.some((task) => /^(test|check|build)$/.test(task)) &&
        !skipped.includes("test");
      return {
        purpose: runsTests ? "test" : "build",
        kinds: inOrder([runsTests ? "tests" : undefined, ...tasks.map(kindOfGradleTask)]),
        run: `${gradle} ${commandLine(own)}`,
        suite: [...tasks, ...skipped].join(" "),
      };
    },
  };
}

/** Solutions list their projects wherever they are, so this looks below the folder too. */
export function dotnet(files: Project): Package | null {
  const paths = listPaths(files, 4);
  const solutions = paths.filter((path) => /\.slnx?$/.test(path));
  const projects = paths.filter((path) => /\.(cs|fs|vb)proj$/.test(path));
  if (projects.length === 0) return null;
  const targets = solutions.length > 0 ? solutions.slice(0, 1) : projects;
  const each = (action: string) =>
    targets.map((path) => `dotnet ${action} ${commandLine([path])}`).join(" && ");
  // This runner takes its target only after an option, and the default one does not know these options.
  const isTestingPlatform = /"runner"\s*:\s*"Microsoft\.Testing\.Platform"/i.test(
    files.read("global.json"),
  );
  const option = solutions.length > 0 ? " --solution" : " --project";
  const needsWindows = projects.map(files.read).some((text) =>
    /<TargetFrameworkVersion>|<TargetFrameworks?>[^<]*(net4|-windows|-ios|-android)/.test(text)
  );
  // `dotnet test` alone passes over a project that no test refers to.
  const test = needsWindows
    ? { reason: "it targets another operating system" }
    : `${each("build")} && ${each(`test --no-build${isTestingPlatform ? option : ""}`)}`;
  return {
    test,
    compile: needsWindows ? undefined : each("build"),
    recognize(words, folder) {
      const [program, action] = words;
      if (program !== "dotnet") return null;
      if (action === "restore" || action === "build") return INSTALLS;
      if (action === "test") {
        // The CI may have built another configuration.
        const own = portable(words).filter((word) => word !== "--no-build");
        return {
          purpose: "test",
          run: needsWindows ? test : `${each("build")} && ${inFolder(folder, commandLine(own))}`,
          suite: [folder, ...own.filter(files.has), ...flagsWithValues(own, ["--filter"])].join(
            " ",
          ),
        };
      }
      if (action !== "format") return null;
      const command = commandLine(words.filter((word) => word !== "--no-restore"));
      return {
        purpose: "lint",
        run: words.includes("--verify-no-changes") ? inFolder(folder, command) : REWRITES,
      };
    },
  };
}

export function cmake(files: Project, { ciCommands }: CiRuns): Package | null {
  const { read, list } = files;
  const script = read("CMakeLists.txt");
  if (!/^\s*project\s*\(/im.test(script)) return null;
  if (/(include|find_package)\s*\([^)]*(\$ENV\{|_sdk_import)/i.test(script)) {
    return { test: { reason: "it needs an SDK that the environment names" } };
  }
  const folder = list("build").length > 0 ? "cmake-build" : "build";
  // The job that turns on the fewest kinds of tests is the plain one.
  const [options = []] = ciCommands.filter((line) => line.startsWith("cmake "))
    .map((line) => line.match(/-D ?\w*TEST(S|ING)?(:BOOL)?=(ON|TRUE|YES|1)\b/gi) ?? [])
    .filter(({ length }) => length > 0).sort((a, b) => a.length - b.length);
  const compile = `${["cmake -S . -B", folder, ...options].join(" ")} && cmake --build ${folder}`;
  const ctest = (selection: readonly string[]) =>
    `${compile} && ${
      inFolder(
        folder,
        commandLine(["ctest", "--output-on-failure", "--no-tests=error", ...selection]),
      )
    }`;
  const hasTests = listPaths(files, 3).some((path) =>
    /CMakeLists\.txt$|\.cmake$/.test(path) &&
    /^\s*(enable_testing\s*\(|include\s*\(\s*CTest)/im.test(read(path))
  );
  return {
    test: hasTests ? ctest([]) : NO_TESTS,
    compile,
    recognize([program, ...rest]) {
      if (program !== "ctest") return null;
      // These choose the CI's build folder, or report to a dashboard.
      const ofCi = flagsWithValues(rest, ["--test-dir", "--preset", "-D", "-M", "-S", "-T"]);
      const own = portable(rest).filter((word) =>
        !ofCi.includes(word) && word !== "--output-on-failure"
      );
      return { purpose: "test", run: ctest(own), suite: "ctest" };
    },
  };
}
