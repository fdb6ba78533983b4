import { systemClock } from "@quorate/runtime";
import { VirtualClock } from "@quorate/runtime/testing";
import type { PipelineMetrics } from "@quorate/stream";
import { describe, expect, it } from "vitest";
import {
  type PipelineProcess,
  pipelineProcess,
  type PipelineProgress,
  reportProgress,
} from "../src/live/pipeline-process.ts";

const UP = { isUp: true, pid: 7, restarts: 1, downReason: undefined };

function at(nowMs: number, process: Parameters<typeof pipelineProcess>[0]): PipelineProcess {
  return pipelineProcess(process, { ...systemClock, now: () => nowMs });
}

describe("a process that runs a pipeline", () => {
  it("is up while it reports progress, and silent after five seconds without a report", () => {
    const progress = {
      checkpoint: { id: 3, at: "2026-11-22T10:00:00.000Z" },
      watermark: "2026-11-22T09:59:50.000Z",
    };
    const lastReport = { atMs: 1_000, report: progress };
    expect(at(5_999, { ...UP, lastReport })).toEqual({
      state: "up",
      pid: 7,
      restarts: 1,
      checkpoint: { id: 3, at: "2026-11-22T10:00:00.000Z" },
      watermark: "2026-11-22T09:59:50.000Z",
    });
    const silent = at(8_500, { ...UP, lastReport });
    expect(silent).toMatchObject({ state: "silent", reason: "no heartbeat for 7 s" });
    const down = { isUp: false, pid: undefined, restarts: 1, lastReport: undefined };
    expect(at(9_000, { ...down, downReason: "its process ended by SIGKILL" })).toEqual({
      state: "down",
      restarts: 1,
      reason: "its process ended by SIGKILL",
    });
  });

  it("reports its latest checkpoint with its time, and omits values that do not exist yet", async () => {
    const clock = new VirtualClock();
    const atMs = clock.wallTime();
    let metrics = metricsOf(0, -1, -Infinity);
    const reports: PipelineProgress[] = [];
    const ending = new AbortController();
    const run = { metrics: async () => metrics };
    void reportProgress(run, "minutes", (each) => reports.push(each), ending.signal, clock);
    await clock.advance(1_000);
    metrics = metricsOf(1, 41, atMs);
    await clock.advance(2_000);
    metrics = metricsOf(2, 42, Infinity);
    await clock.advance(1_000);
    ending.abort();
    await clock.advance(5_000);
    const iso = (ms: number): string => new Date(ms).toISOString();
    const first = { checkpoint: { id: 41, at: iso(atMs + 2_000) }, watermark: iso(atMs) };
    const second = { checkpoint: { id: 42, at: iso(atMs + 4_000) } };
    expect(reports).toEqual([{}, first, first, second]);
  });
});

function metricsOf(completed: number, lastId: number, watermarkMs: number): PipelineMetrics {
  const checkpoints = { completed, failed: 0, lastId, lastMs: 1, lastBytes: 1 };
  const minutes = {
    recordsIn: 0,
    recordsOut: 0,
    lateRecords: 0,
    failedRecords: 0,
    watermarkMs,
  };
  const state = {
    stateRows: 0,
    stateRowsInMemory: 0,
    timers: 0,
    restoredBytes: 0,
    lastLayerBytes: 0,
  };
  const operator = { ...minutes, watermarkLagMs: 0, ...state };
  const operators = new Map([["minutes", operator]]);
  return { operators, backpressureShare: 0, busyShare: 0, checkpoints, restarts: 0 };
}
