/** @module-tag long */
import { readFileSync } from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { registryPage } from "../../../tools/release/src/registry-page.ts";
import { examplesIn } from "../src/code-blocks.ts";
import { InstalledApp } from "../src/installed-app.ts";
import { packed } from "../src/packed.ts";
import { publicPackages } from "../src/workspace.ts";

const PACKAGES = publicPackages();
const NAMES = PACKAGES.map(({ manifest }) => manifest.name.slice("@quorate/".length));
const REPOSITORY = { url: "https://example.com/someone/quorate", branch: "main" };
const TIMEOUT_MS = 600_000;

let folder;
let tarballs;

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), "quorate-packed-"));
  tarballs = await packed(PACKAGES, folder);
}, TIMEOUT_MS);

afterAll(() => rm(folder, { recursive: true, force: true }));

describe.concurrent("a package, installed as its page on the registry says", () => {
  it.each(PACKAGES.map((one) => [one.manifest.name, one]))(
    "%s: its entry points load, its first example type-checks and runs",
    { timeout: TIMEOUT_MS },
    async (name, { folder: source, manifest }) => {
      const short = name.slice("@quorate/".length);
      const readme = readFileSync(join(source, "README.md"), "utf8");
      const page = registryPage(readme, short, NAMES, REPOSITORY);
      const [, command] = /^npm install (.+)$/m.exec(page);
      const app = await appWith(join(folder, short), command.split(" "));
      for (const entry of entryPoints(manifest)) await loads(app, entry, manifest);
      for (const bin of Object.keys(manifest.bin ?? {})) {
        const help = await app.node([join("node_modules/.bin", bin), "--help"]);
        expect(help.exitCode, help.report).toBe(0);
      }
      const [example] = examplesIn(page);
      const ran = await app.example(example.code);
      expect(ran.exitCode, ran.report).toBe(0);
      expect(ran.stdout, `the first example of ${name} prints nothing`).not.toBe("");
      const checked = await app.typeCheck();
      expect(checked.exitCode, checked.report).toBe(0);
    },
  );
});

/** Siblings come from their tarballs, too: these versions are not published. */
async function appWith(path, names) {
  const files = Object.fromEntries([...tarballs].map(([name, file]) => [name, `file:${file}`]));
  const dependencies = Object.fromEntries(names.map((name) => [name, files[name]]));
  const siblings = Object.entries(files).filter(([name]) => !names.includes(name));
  const app = await InstalledApp.create(path, {
    ...{ dependencies, overrides: Object.fromEntries(siblings) },
    devDependencies: { "@types/node": "^20.19.0" },
  });
  await app.install("npm", "install", "--no-audit", "--no-fund", "--prefer-offline");
  return app;
}

function entryPoints({ name, exports }) {
  const keys = Object.keys(exports).filter((key) => key !== "./package.json");
  return keys.map((key) => name + key.slice(1));
}

/** Only a sub-path may need an optional peer, which the app has not installed. */
async function loads(app, entry, manifest) {
  const { exitCode, report } = await app.node(["--input-type=module"], `import "${entry}";`);
  if (exitCode === 0) return;
  const missing = Object.keys(manifest.peerDependenciesMeta ?? {}).find((peer) =>
    report.includes(`Cannot find package '${peer}'`),
  );
  expect(entry !== manifest.name && missing, report).toBeTruthy();
  console.info(`${entry}: not loaded, for its optional peer ${missing} is not installed`);
}
