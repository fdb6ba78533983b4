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

describe("the final report", () => {
  it("warns of a skewed partition only if the reduce phase was slow", () => {
    expect(describeResult(RESULT)).not.toContain("warning");
    const slow = { ...RESULT, times: { ...RESULT.times, reduce: 60_000 } };
    expect(describeResult(slow)).toContain("2.0 times the average");
  });

  it("warns if map emitted no pairs", () => {
    expect(describeResult({ ...RESULT, pairs: 0 })).toContain("pairs.emit(key, value)");
    expect(describeResult({ ...RESULT, pairs: 0, recordsIn: 0 })).not.toContain("warning");
  });

  it("reports the records that any job of a chain skipped", () => {
    const previous = [{ ...RESULT, job: "first", badRecords: 1_234 }];
    expect(describeResult({ ...RESULT, previous })).toContain("1,234 bad records skipped in job");
  });

  it("covers all jobs of a chain", () => {
    const times = { ...RESULT.times, total: 30_000 };
    const differences = { recordsIn: 101, badRecords: 40, failedAttempts: 2, pairs: 0, times };
    const previous = [{ ...RESULT, ...differences, job: "first", counters: { refunds: 7 } }];
    const report = describeResult({ ...RESULT, badRecords: 1, previous });
    expect(report).toMatch(/refunds: 7.*in +101 records.*time +30.*2 spills/s);
    expect(report).toMatch(/"first", map emitted no pairs.*41 bad records.*2 task attempts/s);
  });

  it("escapes control characters from the data", () => {
    expect(describeResult({ ...RESULT, counters: { "\x1b[2J": 1 } })).toContain("\\u001b[2J: 1");
  });
});
