import { colored } from "@quorate/runtime/command-line/internal";
import type { MultiBar, SingleBar } from "cli-progress";
import type { JobProgress } from "../executors/job-progress.ts";
import { formatBytes, formatCount, formatDuration, formatNumber } from "./format.ts";

/** Displays a job's progress. */
export interface ProgressView {
  show(progress: JobProgress): void;
  /** Stops the display. A second call has no effect. */
  end(): void;
}

/** Shows bars on a terminal, and otherwise one line per phase. */
export async function createProgressView(stream: NodeJS.WriteStream): Promise<ProgressView> {
  if (!stream.isTTY) return new ProgressLines(stream);
  const { default: cliProgress } = await import("cli-progress");
  return new ProgressBars(
    new cliProgress.MultiBar({
      format: `{phase} ${colored("cyan", "{bar}", stream)} {percentage}% | {words}`,
      barsize: 24,
      barCompleteChar: "█",
      barIncompleteChar: "░",
      hideCursor: true,
      stream,
    }),
  );
}

/** Returns the completed fraction of the current phase, from 0 to 1. */
export function shareDone(progress: JobProgress): number {
  const { bytes, totalBytes, records, totalRecords, done, tasks } = progress;
  if (done === tasks) return 1;
  let share = done / tasks;
  if (totalBytes) share = bytes / totalBytes;
  else if (totalRecords) share = records / totalRecords;
  return Math.min(0.99, share); // The work of a failed attempt is counted twice.
}

/**
 * Returns text such as "5.2 s to go, 3 of 8 tasks, 1,200,000 records, 137 MB/s". The most useful
 * part comes first, because a narrow terminal truncates the line.
 */
export function describeProgress(progress: JobProgress, phaseMs: number): string {
  const { done, tasks, records, bytes } = progress;
  const share = shareDone(progress);
  return [
    ...(share > 0 && share < 1 ? [`${formatDuration((phaseMs * (1 - share)) / share)} to go`] : []),
    `${formatNumber(done)} of ${formatCount(tasks, "task")}`,
    formatCount(records, "record"),
    ...(bytes > 0 && phaseMs > 0 ? [`${formatBytes((bytes * 1_000) / phaseMs)}/s`] : []),
  ].join(", ");
}

/** Returns the phase's name, followed by the step number in the later steps of a chain. */
export function phaseName({ step, phase }: JobProgress): string {
  return step === 0 ? phase : `${phase} ${step + 1}`;
}

const RESOLUTION = 1_000;

class ProgressBars implements ProgressView {
  readonly #bars: MultiBar;
  readonly #phases = new Map<string, { readonly bar: SingleBar; readonly startedAtMs: number }>();

  constructor(bars: MultiBar) {
    this.#bars = bars;
  }

  show(progress: JobProgress): void {
    const name = phaseName(progress);
    let phase = this.#phases.get(name);
    if (!phase) {
      const payload = { phase: name.padEnd(8), words: "" };
      const bar = this.#bars.create(RESOLUTION, 0, payload);
      phase = { bar, startedAtMs: progress.elapsedMs };
      this.#phases.set(name, phase);
    }
    const words = describeProgress(progress, progress.elapsedMs - phase.startedAtMs);
    phase.bar.update(Math.round(RESOLUTION * shareDone(progress)), { words });
  }

  end(): void {
    if (this.#bars.isActive) this.#bars.stop();
  }
}

class ProgressLines implements ProgressView {
  readonly #stream: NodeJS.WriteStream;
  #last: JobProgress | undefined;
  #phaseStartedAtMs = 0;
  #hasEnded = false;

  constructor(stream: NodeJS.WriteStream) {
    this.#stream = stream;
  }

  show(progress: JobProgress): void {
    if (this.#last && phaseName(this.#last) !== phaseName(progress)) {
      this.#write(this.#last);
      this.#phaseStartedAtMs = progress.elapsedMs;
    }
    this.#last = progress;
  }

  end(): void {
    if (this.#last && !this.#hasEnded) this.#write(this.#last);
    this.#hasEnded = true;
  }

  #write(progress: JobProgress): void {
    const phaseMs = progress.elapsedMs - this.#phaseStartedAtMs;
    const words = describeProgress(progress, phaseMs);
    this.#stream.write(`${phaseName(progress)}: ${words}, after ${formatDuration(phaseMs)}\n`);
  }
}
