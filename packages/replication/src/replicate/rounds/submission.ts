import type { CallResult } from "../actions/run-call.ts";
import { type Batch, type Call, decodeEntry, encodeEntry } from "../entries/entry.ts";
import { SLOW_ATTEMPT_MS } from "../protocol/pending-calls.ts";

interface Origin {
  readonly bytes?: Uint8Array;
  readonly isOwn?: true;
  readonly isRepeat?: boolean;
}

/** A batch on its way into a round. It runs again whenever its round is not applied. */
export class Submission {
  readonly caller: string;
  readonly sequence: number;
  readonly bytes: Uint8Array;
  /** A run may have changed their arguments. */
  readonly calls: readonly Call[];
  /** Whether one of its calls may have reached another node, and may be blocking that. */
  isRepeat: boolean;
  /**
   * For this node's own batch, the results of each of its runs on this node. Any of them may be the
   * one that is applied. They need not be storable, because they stay out of the log.
   */
  readonly runs: CallResult[][] | undefined;
  /** The duration of the first round on this node that has run the batch. */
  firstRunMs: number | undefined;
  #unused: Batch | undefined;

  /** @param batch Its calls may be changed by the first run. */
  constructor(batch: Batch, { bytes, isOwn, isRepeat = false }: Origin = {}) {
    this.caller = batch.caller;
    this.sequence = batch.sequence;
    this.bytes = bytes ?? encodeEntry(batch);
    this.calls = batch.calls;
    this.isRepeat = isRepeat;
    this.runs = isOwn && [];
    this.#unused = batch;
  }

  /** Whether a run has blocked this node. The next needs a hold, wherever it is. */
  get wasSlow(): boolean {
    return (this.firstRunMs ?? 0) >= SLOW_ATTEMPT_MS;
  }

  /** Returns the batch for one run. Each needs its own, because an action may change its arguments. */
  take(): Batch {
    const batch = this.#unused ?? (decodeEntry(this.bytes) as Batch);
    this.#unused = undefined;
    return batch;
  }
}
