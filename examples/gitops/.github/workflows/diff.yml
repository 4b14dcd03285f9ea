# Posts the changes that a pull request would make to the cluster as a comment.
name: diff
on: pull_request

permissions:
  id-token: write
  pull-requests: write

jobs:
  diff:
    # Pull requests from forks must not sign in to the cluster.
    if: github.event.pull_request.head.repo.full_name == github.repository
    # The runner needs skep, curl, and gh, and must reach port 2377 of a manager.
    runs-on: self-hosted
    strategy:
      fail-fast: false
      matrix:
        source: [cluster, staging, production]
    env:
      SOURCE: ${{ matrix.source }}
      NUMBER: ${{ github.event.pull_request.number }}
    steps:
      - name: Compare the pull request with the cluster
        env:
          SKEP_HOST: ${{ vars.SKEP_HOST }}
          SKEP_CA_PIN: ${{ vars.SKEP_CA_PIN }}
        run: |
          SKEP_TOKEN=$(curl -fsS --oauth2-bearer "$ACTIONS_ID_TOKEN_REQUEST_TOKEN" \
            "$ACTIONS_ID_TOKEN_REQUEST_URL&audience=skep-diff" | skep login --id-token-stdin)
          export SKEP_TOKEN
          printf '## Source %s\n\n' "$SOURCE" > diff.md
          # Exit code 1 means that there are differences. Only code 2 is an error.
          skep diff --source "$SOURCE" --ref "refs/pull/$NUMBER/merge" -o markdown >> diff.md || [ $? -eq 1 ]
      - name: Post the comment
        env:
          GH_TOKEN: ${{ github.token }}
        run: gh pr comment "$NUMBER" --repo "$GITHUB_REPOSITORY" --body-file diff.md
