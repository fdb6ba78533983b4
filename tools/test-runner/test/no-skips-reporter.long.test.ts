import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";

const ROOT = join(import.meta.dirname, "../../..");

/** Runs one test file with the workspace's configuration, as CI does. */
function runInCi(code) {
  const directory = mkdtempSync(join(tmpdir(), "quorate-skips-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  mkdirSync(join(directory, "test"));
  writeFileSync(join(directory, "test/a.test.ts"), code);
  const args = ["node_modules/vitest/vitest.mjs", "run", "--globals", "--dir", directory];
  const env = { ...process.env, QUORATE_NO_SKIPS: "1" };
  return spawnSync(process.execPath, args, { cwd: ROOT, env, encoding: "utf8" });
}

it("skipped suites and tests fail the run, and are named", () => {
  const { status, stderr } = runInCi(`
    describe.skipIf(true)("on Redis", () => it("locks", () => {}));
    it("draws", ({ skip }) => skip("no Chromium"));`);
  expect(stderr).toContain("a.test.ts > on Redis > locks\n");
  expect(stderr).toContain("a.test.ts > draws (no Chromium)\n");
  expect(status).toBe(1);
});

it("a test that is not applicable may be skipped", () => {
  const { status, stdout } = runInCi(`it("a", ({ skip }) => skip("not applicable: root"));`);
  expect(stdout).toContain("1 skipped");
  expect(status).toBe(0);
});
