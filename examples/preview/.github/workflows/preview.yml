# Deploys each pull request as a stack that expires, and removes the stack when the pull request is closed.
name: preview
on:
  pull_request:
    types: [opened, synchronize, reopened, closed]

permissions:
  contents: read
  id-token: write

# The runs of one pull request must not overlap, or a deployment could follow the removal.
concurrency: preview-${{ github.event.pull_request.number }}

jobs:
  preview:
    # Pull requests from forks must not sign in to the cluster.
    if: github.event.pull_request.head.repo.full_name == github.repository
    # The runner needs skep, curl, and Docker, and must reach port 2377 of a manager.
    runs-on: self-hosted
    env:
      STACK: pr-${{ github.event.pull_request.number }}
      PREVIEW_HOST: pr-${{ github.event.pull_request.number }}.${{ vars.PREVIEW_DOMAIN }}
      SKEP_HOST: ${{ vars.SKEP_HOST }}
      SKEP_CA_PIN: ${{ vars.SKEP_CA_PIN }}
    steps:
      - name: Sign in
        run: |
          SKEP_TOKEN=$(curl -fsS --oauth2-bearer "$ACTIONS_ID_TOKEN_REQUEST_TOKEN" \
            "$ACTIONS_ID_TOKEN_REQUEST_URL&audience=skep-previews" | skep login --id-token-stdin)
          echo "::add-mask::$SKEP_TOKEN"
          echo "SKEP_TOKEN=$SKEP_TOKEN" >> "$GITHUB_ENV"
      - if: github.event.action != 'closed'
        uses: actions/checkout@v5
      - name: Deploy the preview
        if: github.event.action != 'closed'
        run: |
          skep apply -f compose.yml --stack "$STACK" --ttl 3d --build
          echo "Preview: https://$PREVIEW_HOST" | tee -a "$GITHUB_STEP_SUMMARY"
      - name: Remove the preview
        if: github.event.action == 'closed'
        run: skep stack rm "$STACK"
