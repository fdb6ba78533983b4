import type { DurableState } from "@quorate/replication";
import { Ledger } from "@quorate/replication/compliance";
import type { Clock } from "@quorate/runtime";
import type { KeptLedger } from "./ledger-oracle.ts";

/** The directory that a `BackgroundLedger` reports. */
export const STATE_DIRECTORY = "/state";

/** The stored state of a ledger, or none. */
export interface StateVolume {
  kept?: KeptLedger | undefined;
}

/**
 * A durable ledger that commits in the background, like LMDB. A crash can leave it behind or ahead
 * of its log.
 */
export class BackgroundLedger extends Ledger {
  readonly #volume: StateVolume;
  readonly #clock: Clock;
  readonly #commitMs: number;
  readonly #records: Map<string, Uint8Array>;
  #isScheduled = false;
  readonly durable: DurableState = {
    stateDirectory: STATE_DIRECTORY,
    batch: (run) => {
      if (!this.#isScheduled) this.#clock.setTimer(this.#commitMs, () => this.#commit());
      this.#isScheduled = true;
      return run();
    },
    backlog: () => undefined,
    flush: async () => this.#commit(),
    get: (name) => this.#records.get(name),
    set: (name, value) => void this.#records.set(name, new Uint8Array(value)),
    delete: (name) => void this.#records.delete(name),
    startingWith: (prefix) => [...this.#records].filter(([name]) => name.startsWith(prefix)),
  };

  constructor(volume: StateVolume, clock: Clock, commitMs: number) {
    super();
    this.#volume = volume;
    this.#clock = clock;
    this.#commitMs = commitMs;
    this.lines = [...(volume.kept?.lines ?? [])];
    this.#records = new Map(volume.kept?.records);
  }

  override async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const restored = new Ledger();
    await restored.restore(chunks);
    this.lines = restored.lines;
    this.#records.clear();
  }

  #commit(): void {
    this.#isScheduled = false;
    this.#volume.kept = { lines: [...this.lines], records: new Map(this.#records) };
  }
}
