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
    timeout-minutes: 45
    strategy:
      fail-fast: false
      matrix:
        machine: [1, 2, 3, 4]
    # The tests install Debian's packages, mount file systems and make namespaces.
    container:
      image: node:22-bookworm
      options: --init --privileged --tmpfs /dev/shm:exec,size=8g
    steps:
      # Some tests build earlier releases from history.
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
          persist-credentials: false
      # The tests' git reads no settings, so it trusts only a repository of its own user.
      - name: Own the checkout
        run: chown -R root:root .
      - uses: mamba-org/setup-micromamba@v3
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - name: Test
        run: .ci/run --all --machine ${{ matrix.machine }}/${{ strategy.job-total }}
