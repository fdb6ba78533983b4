import type { KvStateMachine } from "../kv-state-machine.ts";
import { HistoryReader } from "./history-reader.ts";
import { WatchGroups } from "./watch-groups.ts";
import { WatchStream, type WatchStreamOptions } from "./watch-stream.ts";

/**
 * The watches on one replica, with etcd's guarantees:
 *
 * - Ordered: a watch receives events in revision order.
 * - Unique: no event is delivered twice.
 * - Atomic: the events of a revision arrive together, or in marked fragments.
 * - Reliable: no event is skipped. If events are no longer available, the watch ends as
 *   `compacted`.
 * - Resumable: a watch that starts after the last received revision continues without a gap.
 *
 * The hub does no I/O. The state machine calls it as commands are applied, and the caller pulls
 * messages from its streams. The cost of a write depends on the number of distinct ranges that
 * contain its keys, not on the number of watches.
 *
 * Source: https://etcd.io/docs/v3.5/learning/api_guarantees/, "Watch APIs".
 */
export class WatchHub {
  readonly #groups: WatchGroups;
  readonly #history: HistoryReader;
  readonly #unlisten: () => void;

  constructor(machine: KvStateMachine) {
    this.#groups = new WatchGroups(machine);
    this.#history = new HistoryReader(machine);
    this.#unlisten = machine.listen({
      committed: (_revision, entries) => this.#groups.committed(entries),
      restored: () => {
        this.#history.clear();
        this.#groups.restored();
      },
    });
  }

  /**
   * Opens a stream for one client. Closing the stream cancels its watches.
   *
   * @throws {KvError} `invalid-option`.
   */
  openStream(options: WatchStreamOptions = {}): WatchStream {
    return new WatchStream(this.#groups, this.#history, options);
  }

  /** Unsubscribes from the store. The streams receive no further changes. */
  stop(): void {
    this.#unlisten();
  }
}
