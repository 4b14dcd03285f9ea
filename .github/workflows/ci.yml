name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-java@v5
        with: {distribution: temurin, java-version: "25", cache: maven}
      - run: make lint
      - run: make test
      - name: Check the workflows
        run: |
          go install github.com/rhysd/actionlint/cmd/actionlint@v1.7.12
          PATH="$PATH:$(go env GOPATH)/bin" make lint-workflows

  e2e:
    name: e2e (${{ matrix.arch }})
    strategy:
      fail-fast: false
      matrix:
        include:
          - {arch: amd64, runner: ubuntu-24.04}
          - {arch: arm64, runner: ubuntu-24.04-arm}
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 55
    steps:
      - uses: actions/checkout@v5
        with:
          # The history of the branch itself selects the share of the integration tests.
          ref: ${{ github.event.pull_request.head.sha }}
          fetch-depth: 0
      - uses: actions/setup-java@v5
        with: {distribution: temurin, java-version: "25"}
      - uses: mamba-org/setup-micromamba@v2
      - run: sudo apt-get update && sudo apt-get install -y debian-archive-keyring debootstrap
      - name: Install Chromium, which Ubuntu provides only as a snap
        if: matrix.arch == 'arm64'
        run: |
          npx --yes playwright@1.56.1 install --with-deps --no-shell chromium
          sudo ln -s ~/.cache/ms-playwright/chromium-*/chrome-linux*/chrome /usr/local/bin/chromium
      - run: sudo env "JAVA_HOME=$JAVA_HOME" "PATH=$PATH" make e2e
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: e2e-reports-${{ matrix.arch }}
          path: |
            target/test-reports/
            target/chaos-reports/
