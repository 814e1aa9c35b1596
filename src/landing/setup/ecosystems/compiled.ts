/** Ecosystems whose build tool fetches the dependencies by itself. */
import { listPaths, type Project } from "../project.ts";
import {
  commandLine,
  flagsWithValues,
  inFolder,
  INSTALLS,
  NEEDS_SERVICES,
  type Package,
  REWRITES,
  SYSTEM_TESTS,
} from "./ecosystem.ts";

export function cargo({ has, read }: Project): Package | null {
  if (!has("Cargo.toml")) return null;
  const isWorkspace = /^\[workspace[\].]/m.test(read("Cargo.toml"));
  const scope = isWorkspace ? " --workspace" : "";
  return {
    // Without `--locked`, cargo updates a stale lock file in the checkout, and the tests pass.
    install: has("Cargo.lock")
      ? { run: "cargo fetch --locked", inputs: ["**/Cargo.toml", "/Cargo.lock"] }
      : undefined,
    test: `cargo test${scope}`,
    compile: `cargo check${scope}`,
    cache: ["/target"],
    locks: { "Cargo.lock": "cargo update --workspace" },
    includes: () => isWorkspace,
    recognize(words, folder) {
      const [program, action = ""] = words;
      if (program !== "cargo" || words.some((word) => /^--(target|manifest-path)\b/.test(word))) {
        return null;
      }
      if (action === "fetch") return INSTALLS;
      if (action === "test" || action === "nextest") {
        const excluded = commandLine(flagsWithValues(words, ["--exclude"]));
        return { purpose: "test", run: `cargo test${scope} ${excluded}`.trim() };
      }
      if (!/^(fmt|clippy|check|build)$/.test(action)) return null;
      const rewrites = action === "fmt" ? !words.includes("--check") : words.includes("--fix");
      return {
        purpose: action === "fmt" ? "lint" : "build",
        run: rewrites ? REWRITES : inFolder(folder, commandLine(words)),
      };
    },
  };
}

export function go(files: Project): Package | null {
  // Without a package, `go test ./...` fails. Such a module only pins tools.
  if (!files.has("go.mod") || !listPaths(files, 5).some((path) => path.endsWith(".go"))) {
    return null;
  }
  return {
    test: "go test ./...",
    compile: "go build ./...",
    locks: { "go.sum": "go mod tidy" },
    includes: () => false,
    recognize(words, folder) {
      const [program, action] = words;
      if (program === "gotestsum" || (program === "go" && action === "test")) {
        const tags = flagsWithValues(words, ["-tags"]);
        const selection = [
          ...words.filter((word) => word === "-short"),
          ...SYSTEM_TESTS.test(tags.join()) ? [] : tags,
          ...flagsWithValues(words, ["-skip"]),
        ];
        const isSystemTest = !words.includes("./...") && SYSTEM_TESTS.test(words.join(" "));
        return {
          purpose: "test",
          run: isSystemTest ? NEEDS_SERVICES : commandLine(["go", "test", "./...", ...selection]),
        };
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

export function maven({ has }: Project): Package | null {
  if (!has("pom.xml")) return null;
  const mvn = `${
    has("mvnw") && has(".mvn/wrapper/maven-wrapper.properties") ? "./mvnw" : "mvn"
  } -B`;
  return {
    test: `${mvn} test`,
    compile: `${mvn} test-compile`,
    recognize([program = "", ...rest]) {
      if (!/^(mvn|\.\/mvnw)$/.test(program)) return null;
      const goals = rest.filter((word) => /^(spotless|checkstyle|pmd):check$/.test(word));
      if (rest.some((word) => /^-D(skipTests|maven\.test\.skip)/.test(word))) return null;
      // `install` would put unlanded work into the machine's repository.
      const phase = rest.find((word) => /^(test|package|verify|install)$/.test(word))?.replace(
        "install",
        "verify",
      );
      if (phase) return { purpose: "test", run: [mvn, ...goals, phase].join(" ") };
      return goals.length > 0 ? { purpose: "lint", run: [mvn, ...goals].join(" ") } : null;
    },
  };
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
      const skipped = flagsWithValues(rest, ["-x", "--exclude-task"]);
      const tasks = rest.filter((word) =>
        !word.startsWith("-") && !skipped.includes(word) && word !== "clean"
      );
      const isKnown = (task: string) =>
        /^(test|check|build|assemble|lint|detekt|\w+Check)$/.test(task);
      if (tasks.length === 0 || !tasks.every(isKnown)) return null;
      const runsTests = tasks.some((task) => /^(test|check|build)$/.test(task)) &&
        !skipped.includes("test");
      return {
        purpose: runsTests ? "test" : "build",
        run: `${gradle} ${commandLine([...tasks, ...skipped])}`,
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
  const needsWindows = projects.map(files.read).some((text) =>
    /<TargetFrameworkVersion>|<TargetFrameworks?>[^<]*(net4|-windows|-ios|-android)/.test(text)
  );
  // `dotnet test` alone passes over a project that no test refers to.
  const test = needsWindows
    ? { reason: "it targets another operating system" }
    : `${each("build")} && ${each("test --no-build")}`;
  return {
    test,
    compile: needsWindows ? undefined : each("build"),
    recognize(words, folder) {
      const [program, action] = words;
      if (program !== "dotnet") return null;
      if (action === "restore" || action === "build") return INSTALLS;
      if (action === "test") return { purpose: "test", run: test };
      if (action !== "format") return null;
      const command = commandLine(words.filter((word) => word !== "--no-restore"));
      return {
        purpose: "lint",
        run: words.includes("--verify-no-changes") ? inFolder(folder, command) : REWRITES,
      };
    },
  };
}

export function cmake({ read, list }: Project): Package | null {
  const script = read("CMakeLists.txt");
  if (!/^\s*project\s*\(/im.test(script)) return null;
  if (/(include|find_package)\s*\([^)]*(\$ENV\{|_sdk_import)/i.test(script)) {
    return { test: { reason: "it needs an SDK that the environment names" } };
  }
  const folder = list("build").length > 0 ? "cmake-build" : "build";
  const compile = `cmake -S . -B ${folder} && cmake --build ${folder}`;
  const test = `${compile} && ${inFolder(folder, "ctest --output-on-failure")}`;
  return {
    test,
    compile,
    recognize: ([program]) => program === "ctest" ? { purpose: "test", run: test } : null,
  };
}
