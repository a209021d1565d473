name: CI
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
jobs:
  ci:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    container:
      # Debian 13. The Python of setup-python is built for the runner's Ubuntu.
      image: python:3.15-trixie
      # The tests make network namespaces, mount file systems, and wait for orphans to be reaped.
      options: --privileged --init
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # The linters compare with the last release.
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - uses: actions/setup-go@v7
        with:
          go-version-file: tests/compat/go.mod
          cache-dependency-path: tests/compat/go.sum
      - uses: mamba-org/setup-micromamba@v3 # It installs GCC, CMake and Helm for ./dev.
        with:
          init-shell: none
      - run: git config --global --add safe.directory "$PWD"
      - run: .ci/run
