#!/usr/bin/env bash
# Records the logs in this folder with the real tools: bash record.sh [NAME...]
# Each suite has 200 tests whose names mention errors. Test 100 fails.
set -u
out=$(cd "$(dirname "$0")" && pwd)
export CI=true NO_COLOR=1
message="the total is off by one"
each() { for i in $(seq -w 0 199); do printf '%b\n' "${1//@/$i}"; done; }

# record NAME COMMAND...
record() {
  "${@:2}" 2>&1 | sed -E "s#$PWD#/project#g; s#[^ (]*/node_modules/#node_modules/#g; s#[^ ]*/bin/##g" >"$out/$1.txt"
}

javascript() {
  echo '{}' >package.json
  { echo "$2"; each "it('reports error @ without failing', () => assert.equal(1@ === 1100 ? 5 : 4, 4, '$message'));"; } >"$1"
}

tool_node() {
  javascript all.test.mjs 'import assert from "node:assert"; import { it } from "node:test";'
  record node-tap node --test --test-reporter=tap
  record node-spec node --test --test-reporter=spec
}

tool_jest() {
  javascript all.test.js 'const assert = require("node:assert");'
  record jest jest --verbose
}

tool_vitest() {
  javascript all.test.mjs 'import assert from "node:assert";'
  record vitest vitest run --globals
}

# Two packages, of which one fails.
tool_workspace() {
  echo "{ \"name\": \"top\", \"packageManager\": \"pnpm@$(pnpm --version)\" }" >package.json
  echo 'packages: ["packages/*"]' >pnpm-workspace.yaml
  echo '{ "tasks": { "test": {} } }' >turbo.json
  for name in api web; do
    mkdir -p "packages/$name"
    (cd "packages/$name" && javascript all.test.mjs 'import assert from "node:assert";')
    echo "{ \"name\": \"@acme/$name\", \"scripts\": { \"test\": \"vitest run --globals\" } }" >"packages/$name/package.json"
  done
  sed -i 's/? 5 :/? 4 :/' packages/api/all.test.mjs
  pnpm install --offline >/dev/null
  record pnpm-vitest pnpm -r test
  TURBO_TELEMETRY_DISABLED=1 record turbo-vitest turbo run test --no-update-notifier --log-order=stream
}

tool_mocha() {
  javascript test.js 'const assert = require("node:assert");'
  record mocha mocha
}

tool_ava() {
  echo '{}' >package.json
  ln -s "$(dirname "$(command -v ava)")/.." node_modules
  {
    echo 'import test from "ava";'
    each "test('reports error @ without failing', (t) => t.is(1@ === 1100 ? 5 : 4, 4, '$message'));"
  } >all.test.mjs
  record ava ava all.test.mjs
}

tool_pytest() {
  export PYTEST_DISABLE_PLUGIN_AUTOLOAD=1
  each "def test_reports_error_@():\n    assert 1@ != 1100, '$message'" >test_all.py
  record pytest pytest
  record pytest-verbose pytest -v
}

tool_go() {
  echo 'module example.com/totals' >go.mod
  {
    echo 'package totals; import "testing"'
    each "func TestReportsError@(t *testing.T) { if 1@ == 1100 { t.Fatal(\"$message\") } }"
  } >all_test.go
  record go go test -vet=off
  record go-verbose go test -vet=off -v
}

tool_cargo() {
  mkdir src
  printf '[package]\nname = "totals"\nversion = "0.1.0"\nedition = "2021"\n' >Cargo.toml
  each "#[test] fn reports_error_@() { assert_ne!(1@, 1100, \"$message\"); }" >src/lib.rs
  RUST_BACKTRACE=0 record cargo cargo test --offline
}

tool_ctest() {
  echo "[ \$1 != 100 ] || { echo $message; exit 1; }" >check.sh
  {
    printf 'cmake_minimum_required(VERSION 3.20)\nproject(totals NONE)\nenable_testing()\n'
    each 'add_test(NAME reports-error-@ COMMAND sh check.sh @)'
  } >CMakeLists.txt
  cmake . >/dev/null
  record ctest ctest --output-on-failure
}

tool_tsc() {
  for i in $(seq -w 0 199); do echo "export const total: number = 4;" >"error-$i.ts"; done
  echo 'export const total: number = "five";' >error-100.ts
  record tsc tsc --noEmit --listFiles --lib es5 error-*.ts
}

tool_cc() {
  for i in $(seq 80 120); do echo "int f(void) { int error; return 4; }" >"error-$i.c"; done
  echo "int f(void) { return total; }" >error-100.c
  LC_ALL=C record cc make -k CFLAGS=-Wall $(seq -f error-%g.o 80 120)
}

for tool in ${*:-node jest vitest workspace mocha ava pytest go cargo ctest tsc cc}; do
  project=$(mktemp -d)
  (cd "$project" && "tool_$tool")
  rm -rf "$project"
done
