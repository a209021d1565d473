name: CI
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
jobs:
  ci:
    runs-on: ubuntu-latest
    timeout-minutes: 120
    container:
      image: gcc:16
      options: --privileged # The tests make network namespaces and mount file systems.
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # The linters compare with the last release.
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - uses: actions/setup-go@v6
        with:
          go-version-file: tests/compat/go.mod
      - uses: actions/setup-python@v6
        with:
          python-version-file: .python-version
      - run: git config --global --add safe.directory "$PWD"
      - run: .ci/run
