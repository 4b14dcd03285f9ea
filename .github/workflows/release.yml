name: Release

on:
  push:
    tags: ["v*"]
  workflow_dispatch:

permissions:
  contents: read

jobs:
  # The Java runtime and the class caches cannot be cross-built, so each architecture has its own runner.
  build:
    strategy:
      matrix:
        include:
          - {arch: amd64, runner: ubuntu-24.04}
          - {arch: arm64, runner: ubuntu-24.04-arm}
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-java@v5
        with: {distribution: temurin, java-version: "25"}
      - run: sudo apt-get update && sudo apt-get install -y apt-utils debhelper debian-archive-keyring debootstrap lintian qemu-user
      - run: make packages
      - name: Check that the tag matches the version
        if: github.ref_type == 'tag'
        run: diff <(target/dist/skep/bin/skepd --version | sed -n 1p) <(echo "skepd version ${GITHUB_REF_NAME#v}")
      - run: sudo testing/package/run target/release/*.deb
      - uses: actions/upload-artifact@v4
        with:
          name: ${{ matrix.arch }}
          path: target/release/
          if-no-files-found: error

  draft:
    if: github.ref_type == 'tag'
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v5
      # Some file names occur in both artifacts, so the downloads must not run concurrently.
      - uses: actions/download-artifact@v5
        with: {name: arm64, path: release}
      - uses: actions/download-artifact@v5
        with: {name: amd64, path: release}
      - run: packaging/checksums release
      - run: gh release create "$GITHUB_REF_NAME" release/* --draft --verify-tag --notes "See CHANGELOG.md."
        env:
          GH_TOKEN: ${{ github.token }}
