name: daily
on:
  schedule:
    - cron: "17 3 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  full:
    uses: ./.github/workflows/ci.yml
    with:
      full: true
