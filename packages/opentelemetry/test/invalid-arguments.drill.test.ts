import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { expect, it } from "vitest";

const FILES = ["arguments", "misuse", "mistakes", "wrong-use", "load-balancer/test/options"];
const TIMEOUT_MS = 600_000;

it(
  "the packages' tests of invalid arguments pass with full instrumentation",
  { timeout: TIMEOUT_MS },
  () => {
    const command = [
      "node_modules/vitest/vitest.mjs",
      "run",
      "--mode=quick",
      "--exclude={tools,e2e}/**",
    ];
    const { status, stdout, stderr } = spawnSync(process.execPath, [...command, ...FILES], {
      cwd: join(import.meta.dirname, "../../.."),
      env: { ...process.env, QUORATE_INSTRUMENT: "1" },
      encoding: "utf8",
      timeout: TIMEOUT_MS,
    });
    expect(status === 0 ? "passed" : stdout + stderr).toBe("passed");
  },
);
