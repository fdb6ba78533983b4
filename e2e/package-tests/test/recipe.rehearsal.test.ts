import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { appendFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pack } from "@quorate/packaging/pack";
import { manifestOf, publicPackages, ROOT, withDependencies } from "@quorate/packaging/workspace";
import { afterAll, describe, expect, it, onTestFinished } from "vitest";
import { COMMAND, packAllInOne } from "../src/all-in-one.ts";
import { brokenLinks, brokenLinksOfPackage } from "../src/broken-links.ts";
import { run } from "../src/command.ts";
import { InstalledApp } from "../src/installed-app.ts";
import { Terminal } from "../src/terminal.ts";

const TIMEOUT_MS = 900_000;
/** A line of npm's log about a request for one of Quorate's names. */
const QUORATE_REQUEST = /^npm http .*https?:\S*\/(quorate\b|@quorate)/m;

const root = mkdtempSync(join(tmpdir(), "quorate-recipe-"));
afterAll(() => rmSync(root, { recursive: true, force: true }), TIMEOUT_MS);

async function succeed(cwd, program, ...args) {
  const { exitCode, report } = await run(program, args, { cwd, timeoutMs: TIMEOUT_MS });
  expect(exitCode, report).toBe(0);
  return report;
}

/** Installs tarballs in an app, runs its `quorate init`, and deletes the app. */
async function initFrom(name, tarballs, ...flags) {
  const app = await InstalledApp.create(join(root, name));
  await app.npmInstall(...tarballs);
  const project = join(root, `my hotels (${name})`);
  const { exitCode, report } = await app.bin("quorate", "init", ...flags, project);
  expect(exitCode, report).toBe(0);
  rmSync(app.folder, { recursive: true });
  return project;
}

async function install(project, dotfiles = [".gitignore", ".env"]) {
  const flags = ["--no-audit", "--no-fund", "--prefer-offline", "--loglevel=http"];
  expect(await succeed(project, "npm", "install", ...flags)).not.toMatch(QUORATE_REQUEST);
  for (const name of dotfiles) expect(existsSync(join(project, name))).toBe(true);
  await succeed(project, "npm", "run", "typecheck");
  expect(brokenLinks(join(project, "README.md"), project)).toEqual([]);
  if (!manifestOf(project).dependencies.quorate) return;
  const quorate = join(project, "node_modules/quorate");
  expect(brokenLinksOfPackage(quorate)).toEqual([]);
  expect(manifestOf(quorate).gitHead).toMatch(/^[0-9a-f]{40}/);
  const named = readFileSync(join(project, "README.md"), "utf8").match(/docs\/[\w/-]+\.md/g);
  expect(named.filter((page) => !existsSync(join(quorate, page)))).toEqual([]);
}

describe("the project of quorate init", { timeout: TIMEOUT_MS }, () => {
  it("from the all-in-one tarball passes its test, and deploys its README's route", async () => {
    const project = await initFrom("all", [packAllInOne(root)]);
    await install(project);
    await succeed(project, "npm", "test");

    const terminal = new Terminal(project);
    onTestFinished(() => terminal.stop());
    const [line] = await terminal.run("npm start --silent -- --port 0 &", 1);
    const { origin } = new URL(/http:\S+/.exec(line)[0]);
    await fetch(`${origin}/book/ritz/101/ada`, { method: "PUT" });
    const [, route] = /```ts fragment\n(.*?)```/s.exec(
      readFileSync(join(project, "README.md"), "utf8"),
    );
    await appendFile(join(project, "api.ts"), route);
    await succeed(project, "npm", "run", "typecheck");
    await succeed(project, "npm", "run", "hotels", "--", "restart", "bookings");
    const response = await fetch(`${origin}/book/ritz/101`);
    expect(await response.json()).toEqual({ hotel: "ritz", room: "101", guest: "ada", id: "1" });
  });

  it("with --minimal passes its test", async () => {
    const project = await initFrom("minimal", [packAllInOne(root)], "--minimal");
    await install(project, [".gitignore"]);
    await succeed(project, "npm", "test");
  });

  it("from the tarballs of single packages passes its test", async () => {
    const wanted = publicPackages().filter(({ name }) => name === "reference-cluster");
    const tarballs = withDependencies(wanted).map(({ name, folder }) => {
      pack(folder, join(root, `${name}.tgz`));
      return join(root, `${name}.tgz`);
    });
    const project = await initFrom("single", tarballs);
    await install(project);
    await succeed(project, "npm", "test");
  });

  it.each([
    ["all-in-one", COMMAND],
    ["workspace", join(ROOT, "packages/reference-cluster/bin/quorate.js")],
  ])("from a clone's %s command installs", async (name, command) => {
    await succeed(root, process.execPath, command, "init", name);
    await install(join(root, name));
  });
});
