// The setup file of QUORATE_INSTRUMENT=1: records everything, and fails a test that breaks a recorder.
import { beforeEach } from "vitest";
import { startSdk } from "./sdk.ts";

beforeEach(() => {
  const faults = [];
  const collect = (warning) => void (warning.code === "QUORATE_TELEMETRY" && faults.push(warning));
  process.on("warning", collect);
  startSdk({ requireParentSpan: false, recordKeys: true, recordErrorMessages: true });
  return async () => {
    await new Promise((resolve) => process.nextTick(resolve));
    process.off("warning", collect);
    if (faults.length > 0) throw faults[0];
  };
});
