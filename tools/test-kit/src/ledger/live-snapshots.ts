import type { Ledger } from "@quorate/replication/compliance";
import { type Clock, pause } from "@quorate/runtime";

/**
 * Gives `ledger` the kind of `snapshot()` that users write first: a generator that reads the live
 * state, waits between chunks and reuses its buffer. It is correct only if the node stops applying.
 */
export function useLiveSnapshots(ledger: Ledger, clock: Clock): void {
  async function* snapshot(): AsyncIterable<Uint8Array> {
    const punctuation = Buffer.from("[");
    yield punctuation;
    await pause(clock, 20, []);
    yield Buffer.from(JSON.stringify(ledger.lines).slice(1, -1));
    yield punctuation.fill("]");
  }
  Object.assign(ledger, { concurrentSnapshots: false, snapshot });
}
