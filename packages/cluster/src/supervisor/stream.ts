/**
 * Pipelines of `@quorate/stream` in supervised processes: how far each is, and whether it works at all.
 *
 * @packageDocumentation
 */
import { type Clock, pause, systemClock } from "@quorate/runtime";
import type { PipelineRun } from "@quorate/stream";
import type { SupervisedProcess } from "./supervised-process.ts";

/** While such a process does not work, what it has counted stays as it is; then it catches up. */
export interface PipelineProcess extends PipelineProgress {
  /** Silent: it runs, but has told nothing for five seconds, as when it is paused. */
  readonly state: "up" | "silent" | "down";
  readonly pid?: number;
  readonly restarts: number;
  /** Why it is not up, as far as is known. */
  readonly reason?: string;
}

/** What the process tells of itself once a second. */
export interface PipelineProgress {
  /** The newest checkpoint since it was started, kept at that time (ISO 8601); absent before the first. */
  readonly checkpoint?: { readonly id: number; readonly at: string };
  /** Whatever happened before is counted, but for what comes late (ISO 8601); absent before the first record. */
  readonly watermark?: string;
}

const TELL_EVERY_MS = 1_000;
const SILENT_AFTER_MS = 5_000;

/** How a process is that tells its progress by `tellProgress`. */
export function pipelineProcess(
  process: Pick<SupervisedProcess, "isUp" | "pid" | "restarts" | "lastWords" | "heard">,
  clock: Clock = systemClock,
): PipelineProcess {
  const { isUp, pid, restarts, lastWords, heard } = process;
  const silentMs = heard ? clock.now() - heard.atMs : 0;
  const isSilent = isUp && silentMs >= SILENT_AFTER_MS;
  const silence = `it has said nothing for ${Math.floor(silentMs / 1_000)} s`;
  const reason = isSilent ? silence : lastWords;
  return {
    state: isSilent ? "silent" : isUp ? "up" : "down",
    ...(pid !== undefined && { pid }),
    restarts,
    ...(reason !== undefined && { reason }),
    ...(heard?.report as PipelineProgress | undefined),
  };
}

/**
 * Has the supervisor know once a second how far a run is, until the signal aborts.
 *
 * @param operator whose event time is told, by its name
 * @param report as of `Supervisor`
 */
export async function tellProgress(
  run: Pick<PipelineRun, "metrics">,
  operator: string,
  report: (progress: PipelineProgress) => void,
  signal: AbortSignal,
  clock: Clock = systemClock,
): Promise<void> {
  const iso = (ms: number): string => new Date(ms).toISOString();
  let checkpoint: PipelineProgress["checkpoint"];
  for (;;) {
    await pause(clock, TELL_EVERY_MS, [signal]);
    // Between two attempts, or at its end, there may be nothing to tell.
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
