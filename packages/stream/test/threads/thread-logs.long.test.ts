import { setLogger } from "@quorate/runtime";
import { expect, onTestFinished, test, vi } from "vitest";
import { runProgram } from "../../src/index.ts";

test("a warning that every thread raises reaches the caller's logger once", async () => {
  const logger = { warn: vi.fn<() => void>(), error: vi.fn<() => void>() };
  setLogger(logger);
  onTestFinished(() => setLogger(undefined));
  const run = await runProgram(new URL("../run/programs/warning.ts", import.meta.url), {
    parallelism: 2,
  });
  await run.done;
  expect(logger.warn.mock.calls).toEqual([
    [{ code: "QUORATE_TEST", err: new Error("cause") }, "ran"],
  ]);
});
