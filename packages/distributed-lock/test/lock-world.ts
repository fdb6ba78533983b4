import { seededRandom } from "@quorate/runtime";
import { VirtualClock } from "@quorate/runtime/testing";
import {
  type CoordinationStore,
  createLocks,
  type Locks,
  type LocksOptions,
} from "../src/index.ts";
import { createMemoryStore } from "../src/memory/index.ts";
import { FlakyStore } from "./flaky-store.ts";

export const TTL_MS = 3_000;

/** A simulated process: its locks, and its connection to the store. */
export interface Process {
  readonly locks: Locks;
  readonly flaky: FlakyStore;
}

/** An in-memory store and a virtual clock, shared by any number of simulated processes. */
export class LockWorld {
  readonly clock: VirtualClock = new VirtualClock();
  store: CoordinationStore = createMemoryStore({ clock: this.clock });

  process(options: LocksOptions = {}): Process {
    const flaky = new FlakyStore();
    const locks = createLocks(
      flaky.to(this.store),
      { ttlMs: TTL_MS, requestTimeoutMs: 1_000, onRetry: () => {}, ...options },
      { clock: this.clock, random: seededRandom(1) },
    );
    return { locks, flaky };
  }

  /** Resolves after `ms` of virtual time. */
  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => void this.clock.setTimer(ms, resolve));
  }

  /** Advances the clock until the promise has settled. */
  async until<T>(promise: Promise<T>, stepMs = 10): Promise<T> {
    const state = { isSettled: false };
    const settle = (): void => void (state.isSettled = true);
    promise.then(settle, settle);
    for (let step = 0; !state.isSettled && step < 10_000; step++) await this.clock.advance(stepMs);
    return promise;
  }
}
