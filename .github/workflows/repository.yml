name: apt repository

on:
  release:
    types: [released]
  workflow_dispatch:

permissions:
  contents: read

concurrency: repository

jobs:
  publish:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      contents: read
      pages: write
      id-token: write
    environment: github-pages
    steps:
      - uses: actions/checkout@v5
      - run: sudo apt-get update && sudo apt-get install -y apt-utils
      # A site is limited to 1 GB. The package of 0.1.0 would restart all managers together.
      - name: Download both architectures of the last three releases
        run: |
          gh release list --exclude-drafts --exclude-pre-releases --limit 3 --json tagName --jq '.[].tagName' |
            grep -vx v0.1.0 | while read -r tag; do
              gh release download "$tag" --dir "debs/$tag" --pattern '*.deb' --pattern SHA256SUMS
              (cd "debs/$tag" && sha256sum --check --ignore-missing SHA256SUMS)
            done
        shell: bash
        env:
          GH_TOKEN: ${{ github.token }}
      - name: Build and sign the repository
        run: |
          umask 077
          echo "${KEY:?set the secret APT_SIGNING_KEY}" > "$RUNNER_TEMP/key"
          SIGNING_KEY=$RUNNER_TEMP/key packaging/repository site debs/*/*.deb
        env:
          KEY: ${{ secrets.APT_SIGNING_KEY }}
      - uses: actions/upload-pages-artifact@v4
        with: {path: site}
      - uses: actions/deploy-pages@v4
