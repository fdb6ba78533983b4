/** Progress and liveness of a pipeline that runs in a supervised process. */
import type { MetricsSnapshot, SupervisedProcess } from "@quorate/cluster/app";
import { type Clock, pause, systemClock } from "@quorate/runtime";
import type { PipelineRun } from "@quorate/stream";

/**
 * The state of a pipeline's process. While it is not up, its results stall. It catches up later.
 */
export interface PipelineProcess extends PipelineProgress {
  /**
   * `silent` means that the process runs but has sent no report for 5 s, for example when paused.
   */
  readonly state: "up" | "silent" | "down";
  readonly pid?: number;
  readonly restarts: number;
  /** Why the process is not up, if known. */
  readonly reason?: string;
}

/** The progress that a pipeline's process reports once per second. */
export interface PipelineProgress {
  /** The latest checkpoint since the process started, and when it was seen (ISO 8601). */
  readonly checkpoint?: { readonly id: number; readonly at: string };
  /** Earlier events have been processed, except late ones (ISO 8601). Absent before any record. */
  readonly watermark?: string;
}

const REPORT_INTERVAL_MS = 1_000;
const SILENT_AFTER_MS = 5_000;

/** Returns the state of a process that calls `reportProgress`. */
export function pipelineProcess(
  process: Pick<SupervisedProcess, "isUp" | "pid" | "restarts" | "downReason" | "lastReport">,
  clock: Clock = systemClock,
): PipelineProcess {
  const { isUp, pid, restarts, downReason, lastReport } = process;
  const silentMs = lastReport ? clock.now() - lastReport.atMs : 0;
  const isSilent = isUp && silentMs >= SILENT_AFTER_MS;
  const silence = `no heartbeat for ${Math.floor(silentMs / 1_000)} s`;
  const reason = isSilent ? silence : isUp ? undefined : downReason;
  return {
    state: isSilent ? "silent" : isUp ? "up" : "down",
    ...(pid !== undefined && { pid }),
    restarts,
    ...(reason !== undefined && { reason }),
    ...(lastReport?.report as PipelineProgress | undefined),
  };
}

/**
 * Reports a pipeline's progress to the supervisor once per second, until `signal` aborts.
 *
 * @param operator the name of the operator whose watermark is reported
 * @param report usually `Supervisor.report`
 */
export async function reportProgress(
  run: Pick<PipelineRun, "metrics">,
  operator: string,
  report: (progress: PipelineProgress) => void,
  signal: AbortSignal,
  clock: Clock = systemClock,
): Promise<void> {
  const iso = (ms: number): string => new Date(ms).toISOString();
  let checkpoint: PipelineProgress["checkpoint"];
  for (;;) {
    await pause(clock, REPORT_INTERVAL_MS, [signal]);
    // Metrics are unavailable between two attempts and after the run has finished.
    const metrics = await run.metrics().catch(() => undefined);
    if (signal.aborted) return;
    if (!metrics) continue;
    const { completed, lastId: id } = metrics.checkpoints;
    if (completed > 0 && id !== checkpoint?.id) checkpoint = { id, at: iso(clock.wallTime()) };
    const watermarkMs = metrics.operators.get(operator)?.watermarkMs ?? -Infinity;
    report({
      ...(checkpoint && { checkpoint }),
      ...(Number.isFinite(watermarkMs) && { watermark: iso(watermarkMs) }),
    });
  }
}

/** Adds the state and progress of a pipeline's process to the metrics. */
export function addPipelineMetrics(
  snapshot: MetricsSnapshot,
  prefix: string,
  { state, restarts, checkpoint, watermark }: PipelineProcess,
): void {
  const gauges = {
    up: state === "up" ? 1 : 0,
    ...(checkpoint && { checkpoint: checkpoint.id, checkpointSeconds: seconds(checkpoint.at) }),
    ...(watermark !== undefined && { watermarkSeconds: seconds(watermark) }),
  };
  snapshot.gauges(prefix, {}, gauges);
  snapshot.counters(prefix, {}, { restarts });
}

function seconds(time: string): number {
  return Date.parse(time) / 1_000;
}
