import { test } from "node:test";
import { tempDir } from "../helpers/git.ts";
import { assertNarrows, recipeFor } from "../landing/checks/recipes.ts";
import { condaPrograms } from "./tools.ts";

test("a probe runs only the Go packages that failed", { timeout: 600_000 }, () =>
  assertNarrows(
    recipeFor(
      "Go",
      "go test ./...",
      `export PATH="${
        condaPrograms("go")
      }:$PATH" GOCACHE="${tempDir()}" GOFLAGS=-count=1 GOPROXY=off CGO_ENABLED=0
    `,
    ),
    (name, mark, passes) => [
      name === "bad" ? "a_test.go" : `internal/${name}/a_test.go`,
      `package a; import ("os"; "testing")
      func TestIt(t *testing.T) { os.Create("${mark}"); if !${passes} { t.Fail() } }`,
    ],
    { "go.mod": "module example.com/a\n\ngo 1.20\n" },
  ));
