/**
 * Progress and liveness of `@quorate/stream` pipelines that run in supervised processes.
 *
 * @packageDocumentation
 */
import { type Clock, pause, systemClock } from "@quorate/runtime";
import type { PipelineRun } from "@quorate/stream";
import type { PipelineProcess, PipelineProgress } from "./pipeline-status.ts";
import type { SupervisedProcess } from "./supervised-process.ts";

export type { PipelineProcess, PipelineProgress };

const REPORT_INTERVAL_MS = 1_000;
const SILENT_AFTER_MS = 5_000;

/** Returns the state of a process that calls `reportProgress`. */
export function pipelineProcess(
  process: Pick<SupervisedProcess, "isUp" | "pid" | "restarts" | "lastWords" | "heard">,
  clock: Clock = systemClock,
): PipelineProcess {
  // `lastWords` and `heard` are the deprecated names of `downReason` and `lastReport`.
  const { isUp, pid, restarts, lastWords, heard } = process;
  const silentMs = heard ? clock.now() - heard.atMs : 0;
  const isSilent = isUp && silentMs >= SILENT_AFTER_MS;
  const silence = `no heartbeat for ${Math.floor(silentMs / 1_000)} s`;
  const reason = isSilent ? silence : isUp ? undefined : lastWords;
  return {
    state: isSilent ? "silent" : isUp ? "up" : "down",
    ...(pid !== undefined && { pid }),
    restarts,
    ...(reason !== undefined && { reason }),
    ...(heard?.report as PipelineProgress | undefined),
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

export {
  /** @deprecated Use `reportProgress`. */
  reportProgress as tellProgress,
};
