packages:
  - packages/*
  - tools/*
  - e2e/*
  - docs
verifyDepsBeforeRun: install
nodeVersion: 22.19.0
# npm installs the root's devDependencies for whoever installs this repository by its git URL, so only what builds
# the one package stands there; the other tools are those of tools/workspace, linked to the root.
publicHoistPattern:
  - "@arethetypeswrong/cli"
  - "@changesets/cli"
  - "@types/node"
  - "@vitest/coverage-v8"
  - fast-check
  - knip
  - oxfmt
  - oxlint
  - oxlint-tsgolint
  - publint
  - turbo
  - vitest
  # Optional clients that examples use, found from the one package.
  - lmdb
  # For the site, whose pages stand beside what they describe.
  - vue
allowBuilds:
  "@prisma/engines": false
  classic-level: false
  esbuild: false
  lmdb: false
  msgpackr-extract: false
  prisma: false
  protobufjs: false
  zeromq: false
catalog:
  "@types/node": ^20.19.0
  "@vitest/coverage-v8": ^4.1.12
  fast-check: ^4.10.2
  typescript: ^7.0.2
  vitest: ^4.1.12
