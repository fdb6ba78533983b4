import cliProgress from "cli-progress";
import type { FaultName } from "./arguments.ts";

/** Progress callbacks of a run. */
export interface ProgressListener {
  /** Called with a human-readable description of the current phase. */
  onPhase(text: string): void;
  /** Called when an operation starts. */
  onOperation(): void;
  /** Called when a fault is injected. */
  onFault(name: FaultName): void;
}

const TICKS_PER_SECOND = 5;

/** Shows a progress bar on a terminal, and otherwise prints a line for each phase and fault. */
export class Progress implements ProgressListener {
  readonly #stream: NodeJS.WriteStream;
  readonly #seconds: number;
  readonly #now: () => number;
  readonly #bar: cliProgress.SingleBar;
  #startedMs: number | undefined;
  #operations = 0;
  #faults = 0;

  /** `seconds`: how long faults are injected; counted from the first operation. */
  constructor(stream: NodeJS.WriteStream, seconds: number, now: () => number) {
    this.#stream = stream;
    this.#seconds = seconds;
    this.#now = now;
    this.#bar = new cliProgress.SingleBar({
      format: "{bar} {operations} operations, {faults} faults, {left} s left",
      stream,
      fps: TICKS_PER_SECOND,
      noTTYOutput: false,
    });
  }

  onPhase(text: string): void {
    this.#bar.stop();
    this.#stream.write(`chaos: ${text}\n`);
  }

  onOperation(): void {
    this.#operations++;
    if (this.#startedMs === undefined) {
      this.#startedMs = this.#now();
      this.#bar.start(this.#seconds, 0, this.#stats);
    } else this.#bar.update(this.#elapsedSeconds, this.#stats);
  }

  onFault(name: FaultName): void {
    this.#faults++;
    if (this.#stream.isTTY) return;
    const { operations, left } = this.#stats;
    this.#stream.write(`chaos: ${name} (${operations} operations, ${left} s left)\n`);
  }

  get #elapsedSeconds(): number {
    const elapsedMs = this.#now() - (this.#startedMs ?? this.#now());
    return Math.min(this.#seconds, elapsedMs / 1_000);
  }

  get #stats(): { readonly operations: number; readonly faults: number; readonly left: number } {
    const left = Math.ceil(this.#seconds - this.#elapsedSeconds);
    return { operations: this.#operations, faults: this.#faults, left };
  }
}
