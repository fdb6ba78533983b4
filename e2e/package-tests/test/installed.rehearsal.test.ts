import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { packAllInOne } from "../src/all-in-one.ts";
import { brokenLinksOfPackage } from "../src/broken-links.ts";
import { examplesIn, withAllInOneNames } from "../src/code-blocks.ts";
import { checkDocumentedSize } from "../src/install-size.ts";
import { InstalledApp } from "../src/installed-app.ts";
import { publicPackages, ROOT } from "@quorate/packaging/workspace";

const TIMEOUT_MS = 900_000;
const IMPORTS = `
import { createRaftNode } from "quorate/raft";
import { createTcpTransport } from "quorate/transport/tcp";
console.log(typeof createRaftNode, typeof createTcpTransport);
`;

let directory;

beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), "quorate-installed-"));
});
afterAll(() => rm(directory, { recursive: true, force: true }));

describe("all packages as one, installed by npm from a git URL", () => {
  let app;

  beforeAll(async () => {
    app = await InstalledApp.create(join(directory, "from-git"));
    await app.install("npm", "install", `git+file://${ROOT}`);
  }, TIMEOUT_MS);

  it("`quorate up --once` loses no order", { timeout: TIMEOUT_MS }, async () => {
    const up = ["up", "--once", "--json", "--orders", "2000"];
    const ran = await app.node(["node_modules/.bin/quorate", ...up]);
    expect(ran.exitCode, ran.report).toBe(0);
  });

  it("has its manual without broken links, and states its commit", async () => {
    expect(brokenLinksOfPackage(join(app.folder, "node_modules/quorate"))).toEqual([]);
    const commit = execFileSync("git", ["rev-parse", "HEAD"], { cwd: ROOT, encoding: "utf8" });
    expect((await app.bin("quorate", "--version")).report).toContain(`commit ${commit}`);
  });

  it("is found by `require`, too", async () => {
    const ran = await app.node(["-e", "console.log(typeof require('quorate/wal').openWal)"]);
    expect(ran.stdout, ran.report).toBe("function\n");
  });

  it.each(publicPackages().map(({ folder: source }) => source.slice(ROOT.length + 1)))(
    "%s: the first example runs as it stands",
    { timeout: TIMEOUT_MS },
    async (source) => {
      const [example] = examplesIn(readFileSync(join(ROOT, source, "README.md"), "utf8"));
      const { code, language } = withAllInOneNames(example);
      const ran = await app.example(code, language);
      expect(ran.exitCode, ran.report).toBe(0);
      expect(ran.stdout).not.toBe("");
    },
  );
});

describe("the tarball of `pnpm pack:all`", () => {
  let tarball;

  beforeAll(async () => {
    tarball = packAllInOne(directory);
  }, TIMEOUT_MS);

  it("has the documented size, and no broken links", { timeout: TIMEOUT_MS }, async () => {
    const app = await InstalledApp.create(join(directory, "npm"));
    await app.npmInstall(tarball);
    expect(() => checkDocumentedSize("All-in-one", app.folder)).not.toThrow();
    expect(brokenLinksOfPackage(join(app.folder, "node_modules/quorate"))).toEqual([]);
  });

  it.each([
    ["pnpm", ["pnpm", "add"], {}],
    ["Yarn", ["npx", "-y", "@yarnpkg/cli-dist@4", "add"], { YARN_NODE_LINKER: "node-modules" }],
    ["Bun", ["npx", "-y", "bun@1", "add"], {}],
  ])("is installed by %s alone", { timeout: TIMEOUT_MS }, async (name, [command, ...args], env) => {
    const app = await InstalledApp.create(join(directory, name));
    await app.install(
      "env",
      ...Object.entries(env).map(([key, value]) => `${key}=${value}`),
      command,
      ...args,
      tarball,
    );
    const ran = await app.example(IMPORTS);
    expect(ran.stdout, ran.report).toBe("function function\n");
  });
});
