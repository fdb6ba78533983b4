import { ReplicationError } from "@quorate/replication";
import type { Clock } from "@quorate/runtime";

interface Node {
  readLocal(query: () => boolean): boolean;
  stop(): Promise<void>;
}

/** The documented two seconds, less an allowance for a timer that fires early. */
const DRAIN_MS = 1_990;

/** Checks that `stop()` finishes the reads that a readable node has accepted, or says that its limit cut them. */
export class DrainWatch {
  readonly #node: Node;
  readonly #clock: Clock;
  readonly #onFinished: () => void;
  #stopAtMs: number | undefined;

  /** @param onFinished Called for each read that succeeds during the stop. */
  constructor(node: Node, clock: Clock, onFinished: () => void) {
    this.#node = node;
    this.#clock = clock;
    this.#onFinished = onFinished;
  }

  stop(): Promise<void> {
    this.#stopAtMs ??= this.#clock.now();
    return this.#node.stop();
  }

  /** Takes a read that has just started. */
  async watch<T>(read: Promise<T>): Promise<T> {
    if (this.#stopAtMs !== undefined || !this.#isReadable()) return read;
    try {
      const result = await read;
      if (this.#stopAtMs !== undefined) this.#onFinished();
      return result;
    } catch (error) {
      if (!(error instanceof ReplicationError) || error.code !== "stopped") throw error;
      const waitedMs = this.#clock.now() - (this.#stopAtMs ?? NaN);
      if (waitedMs >= DRAIN_MS && error.message.includes("2000 ms")) throw error;
      throw new Error(`stop() failed a read after ${waitedMs} ms: ${error.message}`, {
        cause: error,
      });
    }
  }

  #isReadable(): boolean {
    try {
      return this.#node.readLocal(() => true);
    } catch {
      return false;
    }
  }
}
