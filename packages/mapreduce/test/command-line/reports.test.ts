import { describe, expect, it } from "vitest";
import { describeResult } from "../../src/command-line/reports.ts";
import type { JobResult } from "../../src/index.ts";

const RESULT: JobResult = {
  job: "words",
  output: "out",
  counters: {},
  splits: 1,
  partitions: 2,
  failedAttempts: 0,
  recordsIn: 10,
  bytesIn: 100,
  pairs: 10,
  shuffledBytes: 100,
  spills: 1,
  recordsOut: 1,
  bytesOut: 10,
  badRecords: 0,
  skew: 2,
  times: { plan: 0, map: 10, reduce: 10, commit: 0, total: 20 },
  bytesPerSecond: 5_000,
  peakRssBytes: 1e8,
};

describe("the result in words", () => {
  it("warns of a skewed partition only where somebody waited for it", () => {
    expect(describeResult(RESULT)).not.toContain("warning");
    const slow = { ...RESULT, times: { ...RESULT.times, reduce: 60_000 } };
    expect(describeResult(slow)).toContain("2.0 times the average");
  });

  it("says so when map gave no pair, as one does that returns them", () => {
    expect(describeResult({ ...RESULT, pairs: 0 })).toContain("pairs.emit(key, value)");
    expect(describeResult({ ...RESULT, pairs: 0, recordsIn: 0 })).not.toContain("warning");
  });
});
