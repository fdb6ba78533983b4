import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setLogger } from "@quorate/runtime";
import { expect, onTestFinished, test, vi } from "vitest";
import { runJob } from "../../src/index.ts";

test("a warning that every thread raises reaches the caller's logger once", async () => {
  const directory = mkdtempSync(join(tmpdir(), "mapreduce-logs-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const logger = { warn: vi.fn<() => void>(), error: vi.fn<() => void>() };
  setLogger(logger);
  onTestFinished(() => setLogger(undefined));
  const input = join(directory, "in");
  writeFileSync(input, "a line\n".repeat(30_000));
  const { splits } = await runJob(new URL("./jobs/warning.ts", import.meta.url), {
    input,
    output: join(directory, "out"),
    workers: 2,
    splitBytes: 65_536,
  });
  expect(splits).toBeGreaterThan(1);
  expect(logger.warn.mock.calls).toEqual([
    [{ code: "QUORATE_TEST", job: "warning" }, expect.stringContaining("the table is old")],
  ]);
});
