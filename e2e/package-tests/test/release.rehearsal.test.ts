import { readdirSync, readFileSync } from "node:fs";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { manifestOf, publicPackages, ROOT, withDependencies } from "@quorate/packaging/workspace";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { brokenLinksOfPackage } from "../src/broken-links.ts";
import { examplesIn } from "../src/code-blocks.ts";
import { run } from "../src/command.ts";
import { checkDocumentedSize } from "../src/install-size.ts";
import { InstalledApp } from "../src/installed-app.ts";
import { startRegistry } from "../src/loopback-registry.ts";
import { WorkspaceCopy } from "../src/workspace-copy.ts";

const TIMEOUT_MS = 1_200_000;
const INSTALLING = readFileSync(join(ROOT, "docs/installing.md"), "utf8");

let directory;
let workspace;

beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), "quorate-release-"));
  workspace = await WorkspaceCopy.create(join(directory, "workspace"));
  // A new version invalidates the build, so the versions are set first. The commit of a release has
  // them already, and no changesets.
  const changesets = readdirSync(join(ROOT, ".changeset")).filter((name) => name !== "README.md");
  if (changesets.some((name) => name.endsWith(".md"))) {
    await workspace.run("pnpm", ["version-packages"]);
  }
  await workspace.run("pnpm", ["build:packages"]);
}, TIMEOUT_MS);

afterAll(() => rm(directory, { recursive: true, force: true }), TIMEOUT_MS);

/** The names of all packages that npm has installed in an app. */
function installedIn(app) {
  const { packages } = JSON.parse(readFileSync(join(app.folder, "package-lock.json"), "utf8"));
  const paths = Object.keys(packages).filter((path) => path !== "");
  return paths.map((path) => path.replace(/.*node_modules\//, "")).toSorted();
}

async function expectToBeComplete(app, name) {
  const installed = join(app.folder, "node_modules/@quorate", name);
  expect(brokenLinksOfPackage(installed)).toEqual([]);
  expect(readdirSync(installed)).toContain("docs");
  const commit = await workspace.run("git", ["rev-parse", "HEAD"]);
  expect(manifestOf(installed).gitHead).toBe(commit.trim());
}

async function expectExampleToRun(app, { code, language }) {
  const ran = await app.example(code, language);
  expect(ran.exitCode, ran.report).toBe(0);
  expect(ran.stdout, "the example prints nothing").not.toBe("");
}

describe("`pnpm pack:one`", { timeout: TIMEOUT_MS }, () => {
  const CONSENSUS = ["replication", "runtime", "transport", "wal"];
  const FOR_RECORDS = ["fzstd", "hyparquet", "hyparquet-compressors", "hysnappy"];
  const FOR_MAPREDUCE = [
    "@isaacs/nonrecursive-glob-match",
    "ansi-regex",
    "balanced-match",
    "brace-expansion",
    "bytes",
    "cli-progress",
    "commander",
    "emoji-regex",
    ...FOR_RECORDS,
    "is-fullwidth-code-point",
    "jiti",
    "minimatch",
    "string-width",
    "strip-ansi",
  ];

  it.each([
    ["transport", ["runtime"], []],
    ["paxos", CONSENSUS, []],
    ["raft", CONSENSUS, []],
    ["zab", CONSENSUS, []],
    ["consistent-hashing", [], []],
    ["distributed-lock", ["runtime"], []],
    ["load-balancer", ["consistent-hashing", "runtime"], []],
    ["mapreduce", ["records", "runtime", "transport", "wal"], FOR_MAPREDUCE],
    ["stream", ["records", "runtime"], ["eventsource-parser", ...FOR_RECORDS, "jiti"]],
    ["keeper", ["paxos", "raft", ...CONSENSUS, "zab"], ["commander", "snappyjs"]],
  ])("%s installs alone, with nothing but %j", async (name, siblings, thirdParty) => {
    const command = await workspace.run("pnpm", ["pack:one", name]);
    const [, tarballs] = /^npm install (.+)$/m.exec(command);
    const app = await InstalledApp.create(join(directory, `alone-${name}`));
    await app.npmInstall(...tarballs.split(" "));

    const ours = [name, ...siblings].map((each) => `@quorate/${each}`);
    expect(installedIn(app)).toEqual([...ours, ...thirdParty].toSorted());
    await expectToBeComplete(app, name);
    const label = `\`${name}\``;
    if (INSTALLING.includes(`\n| ${label} `)) checkDocumentedSize(label, app.folder);
    const readme = readFileSync(
      join(app.folder, "node_modules/@quorate", name, "README.md"),
      "utf8",
    );
    await expectExampleToRun(app, examplesIn(readme)[0]);
  });

  it("pnpm installs Raft as docs/installing.md describes, and runs its example", async () => {
    const [, command, yaml] = /^### With pnpm\n.*?`(pnpm add .+?)`.*?```yaml\n(.*?)```/ms.exec(
      INSTALLING,
    );
    const app = await InstalledApp.create(join(directory, "pnpm"));
    await app.write("pnpm-workspace.yaml", yaml);
    await workspace.run("pnpm", ["pack:one", "raft", "--out", join(app.folder, "vendor")]);
    await app.install("bash", "-c", command);

    await expectToBeComplete(app, "raft");
    const readme = readFileSync(join(app.folder, "node_modules/@quorate/raft/README.md"), "utf8");
    await expectExampleToRun(app, examplesIn(readme)[0]);
  });

  it("Bun installs Raft as docs/installing.md describes, and runs its example", async () => {
    const [, args, fields] = /^### With Bun\n.*?`bun (.+?)`.*?```json\n(.*?)```/ms.exec(INSTALLING);
    const app = await InstalledApp.create(join(directory, "bun"), JSON.parse(fields));
    await workspace.run("pnpm", ["pack:one", "raft", "--out", join(app.folder, "vendor")]);
    await app.install("bash", "-c", `npx -y bun@1 ${args}`);

    const readme = readFileSync(join(app.folder, "node_modules/@quorate/raft/README.md"), "utf8");
    await app.saveExample(examplesIn(readme)[0]);
    const options = { cwd: app.folder, timeoutMs: TIMEOUT_MS };
    const ran = await run("npx", ["-y", "bun@1", "example.mjs"], options);
    expect(ran.exitCode, ran.report).toBe(0);
    expect(ran.stdout).not.toBe("");
  });

  it("writes to the directory of --out", async () => {
    await workspace.run("pnpm", ["pack:one", "@quorate/wal", "--out", "../my vendor"]);
    const files = readdirSync(join(directory, "my vendor"));
    expect(files).toEqual(["quorate-runtime.tgz", "quorate-wal.tgz"]);
  });

  it("rejects a file as --out", async () => {
    await expect(workspace.run("pnpm", ["pack:one", "wal", "--out", "README.md"])).rejects.toThrow(
      "--out must be a directory",
    );
  });

  it("rejects an unknown package and lists the others", async () => {
    await expect(workspace.run("pnpm", ["pack:one", "rafts"])).rejects.toThrow(
      /unknown package "rafts"; choose from cluster, /,
    );
  });
});

describe("a release to a registry on loopback", { timeout: TIMEOUT_MS }, () => {
  let registry;
  let npmrc;
  let release;

  beforeAll(async () => {
    registry = await startRegistry(join(directory, "registry"));
    const address = `//127.0.0.1:${registry.port}/`;
    npmrc = `@quorate:registry=http:${address}\n${address}:_authToken=rehearsal\n`;
    await writeFile(join(workspace.directory, ".npmrc"), npmrc);
    release = () =>
      workspace.run("pnpm", ["release", "--no-git-tag"], {
        GITHUB_SERVER_URL: "https://example.com",
        GITHUB_REPOSITORY: "example/quorate",
        // The default registry too, so that no request of the rehearsal can leave this machine.
        npm_config_registry: `http:${address}`,
        npm_config_userconfig: join(workspace.directory, ".npmrc"),
        pnpm_config_registry: `http:${address}`,
      });
    await release();
  }, TIMEOUT_MS);

  afterAll(() => registry?.stop());

  async function published(name) {
    return (await fetch(`http://127.0.0.1:${registry.port}/${name}`)).json();
  }

  it("gives every package the version of the all-in-one package", async () => {
    const versions = new Set();
    for (const { manifest } of publicPackages()) {
      versions.add((await published(manifest.name))["dist-tags"].latest);
    }
    expect([...versions]).toEqual([manifestOf(workspace.directory).version]);
  });

  it("can be run again, as after a failure, without changing a package", async () => {
    const before = await workspace.run("git", ["diff", "--stat"]);
    await release();
    expect(await workspace.run("git", ["diff", "--stat"])).toBe(before);
  });

  it("is installed by pnpm without overrides", async () => {
    const app = await InstalledApp.create(join(directory, "published-pnpm"));
    await app.write(".npmrc", npmrc);
    await app.install("pnpm", "add", "@quorate/raft");
    await expectToBeComplete(app, "raft");
    const readme = readFileSync(join(app.folder, "node_modules/@quorate/raft/README.md"), "utf8");
    await expectExampleToRun(app, examplesIn(readme)[0]);
  });

  it.concurrent.each(publicPackages().map(({ name, manifest }) => [name, manifest]))(
    "%s installs as its README says, loads, and its first example type-checks and runs",
    async (name, manifest) => {
      const page = readFileSync(join(workspace.directory, "packages", name, "README.md"), "utf8");
      const commands = [...page.matchAll(/^npm install ([^#\n]+)/gm)];
      const names = commands.flatMap(([, listed]) => listed.trim().split(" "));
      const app = await InstalledApp.create(join(directory, `published-${name}`));
      await app.write(".npmrc", npmrc);
      await app.npmInstall(...names, "@types/node@26");

      await expectToBeComplete(app, name);
      await expectEntryPointsToLoad(app, manifest);
      for (const command of Object.keys(manifest.bin ?? {})) {
        const help = await app.bin(command, "--help");
        expect(help.exitCode, help.report).toBe(0);
      }
      await expectExampleToRun(app, examplesIn(page)[0]);
      const checked = await app.typeCheck();
      expect(checked.exitCode, checked.report).toBe(0);
    },
  );
});

/** Only a subpath may fail to load, and only for an optional peer of the package or a dependency. */
async function expectEntryPointsToLoad(app, { name, exports }) {
  const installed = withDependencies(
    publicPackages().filter((each) => each.manifest.name === name),
  );
  const peers = installed.flatMap(({ manifest }) =>
    Object.keys(manifest.peerDependenciesMeta ?? {}),
  );
  const subpaths = Object.keys(exports).filter((key) => key !== "./package.json");
  for (const entry of subpaths.map((subpath) => name + subpath.slice(1))) {
    const { exitCode, report } = await app.node(["--input-type=module"], `import "${entry}";`);
    const lacksPeer = peers.some((peer) => report.includes(`Cannot find package '${peer}'`));
    expect(exitCode === 0 || (entry !== name && lacksPeer), report).toBe(true);
  }
}
