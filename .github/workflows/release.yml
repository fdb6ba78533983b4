name: release
on:
  push:
    branches: [main]
concurrency: release
permissions:
  contents: read
jobs:
  # A push publishes only if the owner has enabled that, no changeset is pending, and npm lacks a
  # package's version. Otherwise the release job only updates its pull request.
  plan:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      publishes: ${{ steps.unpublished.outputs.found }}
    steps:
      - uses: actions/checkout@v6
      - id: unpublished
        if: vars.PUBLISH_TO_NPM == 'true'
        run: |
          if grep -rl --include='*.md' @quorate/ .changeset; then exit; fi
          for package in $(jq -r 'select(.private | not) | .name + "@" + .version' packages/*/package.json); do
            npm view "$package" version | grep . || echo found=true >>"$GITHUB_OUTPUT"
          done
  full:
    needs: plan
    if: needs.plan.outputs.publishes
    uses: ./.github/workflows/full.yml
  release:
    needs: [plan, full]
    if: ${{ !cancelled() && needs.plan.result == 'success' && (!needs.plan.outputs.publishes || needs.full.result == 'success') }}
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: write # the tags and the branch with the new versions
      pull-requests: write # the request that collects the changesets
      id-token: write # npm's trusted publishing and provenance
    steps:
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0
      # Without registry-url, which would configure a placeholder as the registry's token.
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      # changesets calls pnpm by its name. pnpm exchanges the job's ID token for one of npm, which
      # trusts this file by its name: see "Releases" in docs/ci-and-releases.md before you rename it.
      - run: npm install --global pnpm@12
      - run: pnpm install --frozen-lockfile
      # Only empty changesets are left, and with those the action would do nothing.
      - if: needs.plan.outputs.publishes
        run: rm -f .changeset/*.md
      - uses: changesets/action@v1
        with:
          version: pnpm version-packages
          publish: ${{ needs.plan.outputs.publishes && 'pnpm release' || '' }}
          title: Release
          commit: Release
        env:
          GITHUB_TOKEN: ${{ secrets.GITHUB_TOKEN }}
