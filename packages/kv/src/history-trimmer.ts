import type { ReplicatedLog } from "@quorate/replication";
import type { Clock, Timer } from "@quorate/runtime";
import { encodeCommand } from "./codec/encode-operation.ts";
import type { Entry } from "./history/entry.ts";
import type { KvStateMachine } from "./kv-state-machine.ts";
import { sizeOf } from "./store/store.ts";

/** The share of the quota above which history is compacted early. */
const TRIM_ABOVE = 3 / 4;
/** The retained writes amount to between this share of the quota and twice as much. */
const RETAINED = 1 / 8;

/**
 * Compacts a store with `keepRevisions` before its history fills the quota, as a large value that
 * is often overwritten would. The leader proposes an ordinary compaction, so that replicas of all
 * versions apply it alike.
 */
export class HistoryTrimmer {
  readonly #log: ReplicatedLog<KvStateMachine>;
  readonly #clock: Clock;
  readonly #unsubscribe: () => void;
  /** The revision to compact at. */
  #target = 0;
  /**
   * A later revision, which becomes the target once `RETAINED` of the quota has been written after
   * it. A compaction therefore retains at least that much.
   */
  #mark = 0;
  #bytesSinceMark = 0;
  /** Set until the compaction that it starts has an outcome. */
  #timer: Timer | undefined;

  constructor(log: ReplicatedLog<KvStateMachine>, clock: Clock) {
    this.#log = log;
    this.#clock = clock;
    this.#reset();
    this.#unsubscribe = log.machine.listen({
      committed: (revision, entries) => this.#onCommitted(revision, entries),
      restored: () => this.#reset(),
    });
  }

  stop(): void {
    this.#unsubscribe();
    this.#timer?.cancel();
  }

  /**
   * The sizes of earlier writes are unknown, so the first target is halfway through the history.
   */
  #reset(): void {
    const { revision, compactRevision } = this.#log.machine;
    this.#target = Math.floor((compactRevision + revision) / 2);
    this.#mark = revision;
    this.#bytesSinceMark = 0;
  }

  #onCommitted(revision: number, entries: readonly Entry[]): void {
    const { bytes, compactRevision, settings } = this.#log.machine;
    if (settings.keepRevisions === 0) return;
    for (const entry of entries) this.#bytesSinceMark += sizeOf(entry);
    if (this.#bytesSinceMark >= RETAINED * settings.quotaBytes) {
      this.#target = this.#mark;
      this.#mark = revision;
      this.#bytesSinceMark = 0;
    }
    if (bytes <= TRIM_ABOVE * settings.quotaBytes || this.#target <= compactRevision) return;
    // The log must not be called while it applies commands.
    this.#timer ??= this.#clock.setTimer(0, () => void this.#compact());
  }

  /** The outcome is ignored, because the next write tries again if that is still needed. */
  async #compact(): Promise<void> {
    if (this.#log.status().role === "leader") {
      await this.#log.propose(encodeCommand({ kind: "compact", revision: this.#target }));
    }
    this.#timer = undefined;
  }
}
