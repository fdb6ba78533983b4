import { type Clock, systemClock } from "@quorate/runtime";
import type { createLogUpdate } from "log-update";

type RedrawnLine = ReturnType<typeof createLogUpdate>;
const WIDTH = 30;
const REDRAW_MS = 100;
const ONE_DECIMAL = new Intl.NumberFormat("en", {
  maximumFractionDigits: 1,
  minimumFractionDigits: 1,
});

/** Formats 12345678 as "12.3 MB". */
export function inBytes(bytes: number): string {
  if (bytes < 1e6) return `${ONE_DECIMAL.format(bytes / 1e3)} kB`;
  return `${ONE_DECIMAL.format(bytes / 1e6)} MB`;
}

/** A progress bar on one line. It prints nothing unless the output is a terminal. */
export class Progress {
  readonly #line: RedrawnLine | undefined;
  readonly #clock: Clock;
  #drawnAtMs = -Infinity;

  private constructor(line: RedrawnLine | undefined, clock: Clock) {
    this.#line = line;
    this.#clock = clock;
  }

  static async on(output: NodeJS.WriteStream, clock: Clock = systemClock): Promise<Progress> {
    const line = output.isTTY ? (await import("log-update")).createLogUpdate(output) : undefined;
    return new Progress(line, clock);
  }

  /** Shows the bytes done and the estimated total, which is 0 if unknown. */
  readonly report = (name: string, bytes: number, about: number): void => {
    const nowMs = this.#clock.now();
    if (!this.#line || nowMs - this.#drawnAtMs < REDRAW_MS) return;
    this.#drawnAtMs = nowMs;
    if (about === 0) return this.#line(`${name} ${inBytes(bytes)}`);
    // The total is an estimate, so the bar never reaches its end.
    const share = Math.min(0.99, bytes / about);
    const done = Math.round(share * WIDTH);
    const bar = "█".repeat(done) + "░".repeat(WIDTH - done);
    this.#line(`${name} ${bar} ${Math.floor(100 * share)} % ${inBytes(bytes)}`);
  };

  /** Returns `report` for one name. */
  of(name: string): (bytes: number, about: number) => void {
    return (bytes, about) => this.report(name, bytes, about);
  }

  /** Removes the bar. */
  end(): void {
    this.#line?.clear();
    this.#line?.done();
    this.#drawnAtMs = -Infinity;
  }
}
