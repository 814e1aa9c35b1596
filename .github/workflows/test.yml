name: Test

on:
  push:
    branches: ["**"]
  workflow_dispatch:

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
        with:
          # The tests build the earlier releases from history.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 22
      - name: Install the dependencies, and the programs that the tests use
        run: npm ci && sudo node_modules/.bin/bun scripts/install-programs.ts
      # The tests run as an ordinary user, and name the groups that need root.
      - name: Test
        run: npm test
