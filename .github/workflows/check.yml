name: check
on:
  pull_request:
  push:
    branches: [main]
permissions:
  contents: read
concurrency:
  group: check-${{ github.ref }}
  cancel-in-progress: true
jobs:
  gate:
    uses: ./.github/workflows/ci.yml
  quick:
    name: quick tests on ${{ matrix.os }}
    runs-on: ${{ matrix.os }}
    continue-on-error: true # These systems are untried. Remove this once both have passed.
    timeout-minutes: 30
    strategy:
      fail-fast: false
      matrix:
        os: [macos-latest, windows-latest]
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - run: npx -y pnpm@12 test
  changeset:
    name: a changeset for what users notice
    if: github.event_name == 'pull_request' && github.head_ref != 'changeset-release/main'
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    steps:
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      # It compares with a local branch of that name.
      - run: git branch --force main origin/main
      - run: npx -y pnpm@12 changeset status --since=main
