# The test suite only simulates macOS. This runs the binary on the real system.
name: macOS

on:
  push:
    branches: [main]
  workflow_dispatch:

permissions:
  contents: read

jobs:
  macos:
    runs-on: macos-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 22
      - name: Build
        run: ./compile.sh && codesign --force --sign - dist/agentq
      - name: Demo
        run: dist/agentq demo
      - name: Self-test
        run: dist/agentq self-test
      - name: Self-test in a sandbox without a boot id and ps
        env:
          PROFILE: >-
            (version 1) (allow default)
            (deny sysctl-read (sysctl-name "kern.bootsessionuuid") (sysctl-name "kern.boottime"))
            (deny process-exec (literal "/bin/ps"))
        run: sandbox-exec -p "$PROFILE" dist/agentq self-test
      - name: Acceptance story
        run: AGENTQ_TEST_LONG=1 TMPDIR="$RUNNER_TEMP" npx bun test ./tests/acceptance/npm-http.extra.test.ts
