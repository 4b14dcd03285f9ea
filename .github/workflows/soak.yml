name: Soak

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  parts:
    runs-on: ubuntu-24.04
    outputs:
      targets: ${{ steps.list.outputs.targets }}
    steps:
      - uses: actions/checkout@v5
      - id: list
        run: echo "targets=$(make -s soak-parts | jq -Rc 'split(" ")')" >> "$GITHUB_OUTPUT"

  soak:
    needs: parts
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    strategy:
      fail-fast: false
      matrix:
        target: ${{ fromJSON(needs.parts.outputs.targets) }}
    steps:
      # Some tests build the previous release.
      - uses: actions/checkout@v5
        with: {fetch-depth: 0}
      - uses: actions/setup-java@v5
        with: {distribution: temurin, java-version: "25"}
      - uses: mamba-org/setup-micromamba@v2
      - run: sudo apt-get update && sudo apt-get install -y apt-utils debhelper debian-archive-keyring debootstrap lintian qemu-user
      - run: sudo env "JAVA_HOME=$JAVA_HOME" "PATH=$PATH" make "$TARGET"
        env:
          TARGET: ${{ matrix.target }}
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: ${{ matrix.target }}-reports
          path: |
            **/target/*-reports/
