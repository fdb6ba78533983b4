# Runs .ci/run on Debian, for the other workflows.
name: ci
on:
  workflow_call:
    inputs:
      part:
        description: The part to run instead of the gate
        type: string
        default: ""
permissions:
  contents: read
jobs:
  run:
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ inputs.part && 240 || 90 }}
    container:
      image: buildpack-deps:bookworm
      # Tests mount loop devices and create network namespaces.
      options: --privileged --init --volume /dev:/dev
    steps:
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0 # For the merge base, and to build earlier releases.
      - run: git config --global --add safe.directory '*'
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - uses: actions/setup-go@v6
        with:
          go-version: "1.27"
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
      - uses: actions/setup-python@v6
        with:
          python-version: "3.15"
      - uses: mamba-org/setup-micromamba@v2
      - run: bash .ci/run ${PART:+"$PART"}
        env:
          PART: ${{ inputs.part }}
