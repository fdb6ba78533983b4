import { execFile } from "node:child_process";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { describe, expect, it } from "vitest";

const ROOT = fileURLToPath(new URL("../../../..", import.meta.url));
const run = promisify(execFile);

/** Finds Node.js 22.19 or later, which undici 8 needs: this process's, or one from npm. */
async function newerNode(): Promise<readonly string[] | undefined> {
  const [major = 0, minor = 0] = process.versions.node.split(".").map(Number);
  if (major > 22 || (major === 22 && minor >= 19)) return [process.execPath];
  const command = ["npx", "-y", "-p", "node@22", "node"];
  const found = await run("npx", [...command.slice(1), "-v"]).catch(() => undefined);
  return found && command;
}

describe("undici 8", () => {
  // This one test runs two directories of tests, and may first download Node.js.
  it("passes the tests of the dispatcher and of the proxy, as undici 7 does", async ({ skip }) => {
    const node = await newerNode();
    if (!node) return skip("undici 8 needs Node 22.19, which is not available");
    const [program = "", ...args] = node;
    const directory = "packages/load-balancer/test";
    const { stdout } = await run(
      program,
      [
        ...args,
        `${directory}/undici/run-with-undici-8.js`,
        `${directory}/undici`,
        `${directory}/http`,
      ],
      { cwd: ROOT },
    );
    expect(stdout).toMatch(/Tests +\d+ passed/);
  }, 360_000);
});
