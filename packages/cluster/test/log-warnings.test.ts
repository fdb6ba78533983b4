import { once } from "node:events";
import { emitFailure, setLogger } from "@quorate/runtime";
import { expect, it, onTestFinished, vi } from "vitest";
import { logWarnings } from "../src/nodes/machines/log-warnings.ts";
import { createLog } from "../src/supervisor/log.ts";

function setUp() {
  const listeners = process.listeners("warning");
  onTestFinished(() => {
    setLogger(undefined);
    process.removeAllListeners("warning");
    for (const listener of listeners) process.on("warning", listener);
  });
  const lines = [];
  logWarnings(createLog({ write: (line) => void lines.push(JSON.parse(line)) }));
  return lines;
}

it("a package's warning is logged once with its fields, and still reaches listeners", async () => {
  const lines = setUp();
  emitFailure("QUORATE_TEST", "it stopped", { node: "n1", err: new Error("disk") });
  const warning = { name: "QuorateWarning", code: "QUORATE_TEST" };
  expect(await once(process, "warning")).toMatchObject([warning]);
  const fields = { code: "QUORATE_TEST", node: "n1", err: { message: "disk" }, error: warning };
  expect(lines).toMatchObject([{ level: "error", msg: "it stopped", ...fields }]);
});

it("an application's logger gets the packages' warnings, and the log gets the others", async () => {
  const logger = { warn: vi.fn<() => void>(), error: vi.fn<() => void>() };
  setLogger(logger);
  const lines = setUp();
  emitFailure("QUORATE_TEST", "it stopped");
  process.emitWarning("other");
  await once(process, "warning");
  expect(logger.error).toHaveBeenCalledOnce();
  expect(lines).toMatchObject([{ level: "warn", msg: "other" }]);
});
