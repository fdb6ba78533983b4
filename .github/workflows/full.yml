# Runs every part of .ci/run as a job of its own: daily, and before a release.
name: full
on:
  schedule:
    - cron: "17 3 * * *"
  workflow_dispatch:
  workflow_call:
permissions:
  contents: read
jobs:
  list:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      parts: ${{ steps.list.outputs.parts }}
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - id: list
        run: |
          parts=$(node tools/test-runner/src/ci/main.ts parts)
          echo "parts=$parts" >>"$GITHUB_OUTPUT"
  part:
    needs: list
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(needs.list.outputs.parts) }}
    uses: ./.github/workflows/ci.yml
    with:
      part: ${{ matrix.part }}
