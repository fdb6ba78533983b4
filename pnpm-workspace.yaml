packages:
  - packages/*
  - packages/*/bench
  - tools/*
  - e2e/*
  - docs
  - docs/generators
  - docs/playground
# Each script installs the part of the workspace that it needs.
verifyDepsBeforeRun: false
# An install from a git URL installs the root's devDependencies, so these list only the build tools.
# The other tools belong to packages in tools/, and are linked to the root.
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
  # The examples of the READMEs run in the root of a built clone.
  - "@quorate/*"
  - "@hono/zod-validator"
  - "@types/node-zookeeper-client"
  - hono
  - zod
  # For the site, whose pages stand beside what they describe.
  - vue
overrides:
  # Otherwise there is a copy of vitest, with incompatible types, for each version of this peer.
  vitest>@opentelemetry/api: "-"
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
  "@types/node": ^26.6.13
  "@vitest/coverage-v8": ^5.1.2
  fast-check: ^5.0.1
  turbo: ^2.11.20
  typescript: ^7.1.2
  vitest: ^5.1.2
permissions:
  "@prisma/orm-postgres":
    skills: false
