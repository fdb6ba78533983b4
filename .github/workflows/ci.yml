# Runs .ci/run on Debian, for the other workflows.
name: ci
on:
  workflow_call:
    inputs:
      full:
        type: boolean
        default: false
permissions:
  contents: read
jobs:
  run:
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ inputs.full && 240 || 45 }}
    container:
      image: buildpack-deps:bookworm
      # Tests mount loop devices and create network namespaces.
      options: --privileged --init --volume /dev:/dev
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # The test of rolling upgrades builds earlier releases.
      - run: git config --global --add safe.directory '*'
      - uses: mamba-org/setup-micromamba@v2
      - run: bash .ci/run ${{ inputs.full && '--full' || '' }}
