import type { Clock } from "@quorate/runtime";
import type { ReplicatedLog, WaitOptions } from "../../replicated-log.ts";
import type { Readiness } from "./readiness.ts";

interface Parts {
  readonly log: ReplicatedLog;
  readonly readiness: Readiness;
  readonly clock: Clock;
  readonly timeoutMs: number;
}

type Outcome<Result> = { result: Result } | { error: unknown };

/** A node's linearizable reads. They continue during a stop, so callers must reject new ones. */
export class Reads {
  readonly #parts: Parts;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** Calls `use` at a moment when the state is readable and has every acknowledged call. */
  latest<Result>(
    use: () => Result,
    options: WaitOptions = {},
    givesUp = (): boolean => this.#parts.readiness.isRejecting,
  ): Promise<Result> {
    return this.#read(use, options, () => this.#parts.readiness.isReadable, givesUp);
  }

  /** Same as `latest`, for a reader that needs none of this node's code, such as a backup. */
  stored<Result>(use: () => Result): Promise<Result> {
    const { readiness } = this.#parts;
    const givesUp = (): boolean => readiness.isRejecting;
    return this.#read(use, {}, () => readiness.isReadable || readiness.hasOtherCode, givesUp);
  }

  async #read<Result>(
    use: () => Result,
    options: WaitOptions,
    isReadable: () => boolean,
    givesUp: () => boolean,
  ): Promise<Result> {
    const { readiness, clock, timeoutMs: defaultMs } = this.#parts;
    const { signal, timeoutMs = defaultMs } = options;
    const deadlineMs = clock.now() + timeoutMs;
    // The query's own errors are returned, so that they are not mistaken for the log's.
    const attempt = (): Outcome<Result> | undefined => (isReadable() ? outcomeOf(use) : undefined);
    do {
      await readiness.until(() => isReadable() || givesUp(), deadlineMs, signal);
      signal?.throwIfAborted();
      if (!isReadable()) break;
      const wait = { timeoutMs: Math.max(1, deadlineMs - clock.now()), ...(signal && { signal }) };
      const read = await this.#parts.log.read(attempt, wait).catch(() => undefined);
      signal?.throwIfAborted();
      if (!read) break;
      // The state became unreadable during the read.
      if (!read.value) continue;
      if ("error" in read.value) throw read.value.error;
      return read.value.result;
    } while (clock.now() < deadlineMs);
    throw readiness.unavailable("cannot read the state");
  }
}

export function outcomeOf<Result>(use: () => Result): Outcome<Result> {
  try {
    return { result: use() };
  } catch (error) {
    return { error };
  }
}
