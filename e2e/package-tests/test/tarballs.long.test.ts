import { execFileSync, spawnSync } from "node:child_process";
import {
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pack } from "@quorate/packaging/pack";
import { manifestOf, publicPackages, ROOT } from "@quorate/packaging/workspace";
import { afterAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { brokenLinksOfPackage } from "../src/broken-links.ts";

const COMMIT = execFileSync("git", ["rev-parse", "HEAD"], { cwd: ROOT, encoding: "utf8" }).trim();
const { version: VERSION } = manifestOf(ROOT);
const GUIDES = readdirSync(join(ROOT, "docs/reference"));
const scratch = mkdtempSync(join(tmpdir(), "quorate tarballs (test)-"));
afterAll(() => rmSync(scratch, { recursive: true }));

function unpacked(folder) {
  const cwd = mkdtempSync(join(scratch, "app-"));
  pack(folder, join(cwd, "package.tgz"));
  execFileSync("tar", ["xzf", "package.tgz"], { cwd });
  symlinkSync(join(folder, "node_modules"), join(cwd, "node_modules"));
  return join(cwd, "package");
}

function expectToBeComplete(root) {
  expect(brokenLinksOfPackage(root)).toEqual([]);
  const manifest = manifestOf(root);
  expect(manifest).toMatchObject({ version: VERSION, gitHead: COMMIT });
  expect(JSON.stringify(manifest)).not.toMatch(/workspace:|catalog:/);
  const required = [
    "LICENSE",
    "docs/upgrading.md",
    "docs/reference/replication-recovery.md",
    ...manifest.files,
  ];
  expect(required.filter((file) => !existsSync(join(root, file)))).toEqual([]);
  for (const command of Object.values(manifest.bin ?? {})) {
    expect(spawnSync(join(root, command), ["--version"], { encoding: "utf8" })).toMatchObject({
      status: 0,
      stdout: `${VERSION}\n`,
      stderr: `commit ${COMMIT}\n`,
    });
  }
}

describe("a tarball has its manual without broken links, and states its commit", () => {
  it.each(publicPackages())("$name", ({ name, folder, manifest }) => {
    const root = unpacked(folder);
    expectToBeComplete(root);
    expect(readFileSync(join(root, "README.md"), "utf8")).toMatch(/\]\(docs\/.*\.md/);
    const added = manifestOf(root).files.filter((file) => !manifest.files.includes(file));
    expect(added).toEqual(expect.arrayContaining(["DESIGN.md", "CHANGELOG.md"]));
    // Other packages name this one as the place of these guides.
    for (const guide of GUIDES.filter((file) => file.startsWith(name)))
      expect(added).toContain(`docs/reference/${guide}`);
    expect(added.reduce((sum, file) => sum + statSync(join(root, file)).size, 0)).toBeLessThan(1e6);
  });

  it("all-in-one", { timeout: 240_000 }, () => {
    const root = unpacked(ROOT);
    expectToBeComplete(root);
    const readme = readFileSync(join(root, "README.md"), "utf8");
    expect(readme).toContain("[`raft`](packages/raft/README.md)");
    expect(readme).toContain("](docs/images/playground.png)");
    expect(readme).toContain("Contributing (`CONTRIBUTING.md` in Quorate's repository)");
  });
});

it("a script that npm started packs to the requested path too", () => {
  // npm would ignore `--out` and succeed.
  vi.stubEnv("npm_execpath", execFileSync("which", ["npm"], { encoding: "utf8" }).trim());
  onTestFinished(() => void vi.unstubAllEnvs());
  expectToBeComplete(unpacked(join(ROOT, "packages/wal")));
});
