import { existsSync, readdirSync, readFileSync } from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { publicPackages } from "@quorate/packaging/workspace";
import { hasProgram } from "@quorate/servers";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { packAllInOne } from "../src/all-in-one.ts";
import { examplesIn, withAllInOneNames } from "../src/code-blocks.ts";
import { ownPort, run } from "../src/command.ts";
import { InstalledApp } from "../src/installed-app.ts";

const TIMEOUT_MS = 600_000;
/** The path of `node.exe`. It needs a later Wine than version 8, where Node.js 26 cannot start. */
const NODE = process.env["QUORATE_WINDOWS_NODE"] ?? "";
const PROGRAMS = join(import.meta.dirname, "programs/windows");
/** Under Wine 8, a socket with TCP keep-alive cannot connect. */
const NO_KEEP_ALIVE = `process.noDeprecation = true;
process.binding("tcp_wrap").TCP.prototype.setKeepAlive = () => 0;
process.noDeprecation = false;`;

const hasWine = hasProgram("wine") && existsSync(NODE);

describe.runIf(hasWine)("Node.js for Windows, under Wine", { timeout: TIMEOUT_MS }, () => {
  let directory;
  let app;

  /** Sends the output through a file, because Node.js under Wine cannot write to a Unix pipe. */
  async function inPrefix(...command) {
    const env = {
      ...(await ownPort()),
      LANG: "C.UTF-8",
      NODE_OPTIONS: `--require "Z:${app.folder}/no-keep-alive.cjs"`,
      WINEDEBUG: "-all",
      WINEDLLOVERRIDES: "mscoree,mshtml=",
      WINEPREFIX: join(directory, "prefix"),
    };
    const script = '"$@" </dev/null >"$0" 2>&1; status=$?; cat "$0"; exit $status';
    const args = ["-c", script, join(directory, "output"), ...command];
    return run("sh", args, { cwd: app.folder, timeoutMs: TIMEOUT_MS / 2, env });
  }

  async function expectSuccess(...args) {
    const ran = await inPrefix("wine", NODE, ...args);
    expect(ran.exitCode, ran.report).toBe(0);
    return ran.stdout;
  }

  beforeAll(async () => {
    directory = await mkdtemp(join(tmpdir(), "quorate-windows-"));
    app = await InstalledApp.create(join(directory, "my app (1)"));
    await app.npmInstall(packAllInOne(directory));
    await app.write("no-keep-alive.cjs", NO_KEEP_ALIVE);
    await inPrefix("wine", "winecfg", "-v", "win10");
  }, TIMEOUT_MS);

  afterAll(async () => {
    await inPrefix("wineserver", "--kill");
    await rm(directory, { recursive: true, force: true });
  });

  it.each(publicPackages())("runs the first example of $name", async ({ folder }) => {
    const [example] = examplesIn(readFileSync(join(folder, "README.md"), "utf8"));
    await app.saveExample(withAllInOneNames(example));
    expect(await expectSuccess("example.mjs")).not.toBe("");
  });

  it.each(readdirSync(PROGRAMS))("passes the assertions of %s", async (name) => {
    await app.copy(join(PROGRAMS, name));
    await expectSuccess(name);
  });

  it("runs `quorate up --once`, which says that it cannot pause a process", async () => {
    const command = "node_modules/quorate/dist/packages/reference-cluster/bin/quorate.js";
    expect(await expectSuccess(command, "up", "--once", "--orders", "500")).toContain("Windows");
  });
});
