import { ConfiguredLog, Entries } from "@quorate/replication/internal";
import type { Random } from "@quorate/runtime";
import {
  coreOptions,
  GaplessDisk,
  type Setup,
  type StoragePlace,
} from "@quorate/test-kit/explorer";
import { type StoredHistory, Write } from "../src/core/history.ts";
import type { Message } from "../src/core/message.ts";
import type { CoreOptions } from "../src/core/peer.ts";
import { ZabCore } from "../src/core/zab-core.ts";
import { ZabStorage } from "../src/storage/zab-storage.ts";

/**
 * The specification of `ZabStorage`: the accepted epoch with the truncation, then each transaction,
 * then the current epoch.
 */
export class ZabDisk extends GaplessDisk<Write> {
  acceptedEpoch = 0;
  currentEpoch = 0;
  readonly #options: CoreOptions;

  constructor(id: string, setup: Setup) {
    super();
    this.#options = coreOptions(id, setup);
  }

  complete({ acceptedEpoch, after, entries, currentEpoch }: Write): void {
    this.acceptedEpoch = acceptedEpoch;
    if (!this.log.has(after)) {
      if (after.index > this.snapshot.index)
        throw new Error(`a write after ${after.index} leaves a gap on disk`);
      this.log.resetTo(after);
    }
    this.log.put(after.index + 1, [...entries]);
    this.currentEpoch = currentEpoch;
  }

  backs(message: Message): boolean {
    const { type, epoch } = message;
    if (type !== "new-epoch" && type !== "ack-epoch" && type !== "ack") return true;
    if (epoch !== this.acceptedEpoch) return false;
    if (type === "ack-epoch") return message.currentEpoch <= this.currentEpoch;
    if (type === "new-epoch") return true;
    return (
      message.index <= this.log.lastIndex &&
      (!message.isSynchronized || this.currentEpoch === epoch)
    );
  }

  mirrors({ server: { history, log } }: ZabCore): boolean {
    return (
      this.#hasEpochs(history) && log.lastIndex === this.log.lastIndex && this.log.has(log.last)
    );
  }

  createStorage({ directory, openWal, fileSystem, random, overrides }: StoragePlace): ZabStorage {
    const { id: nodeId, voters } = this.#options;
    return new ZabStorage({ directory, nodeId, voters, openWal, ...overrides }, fileSystem, random);
  }

  mismatchIn(stored: StoredHistory): string | undefined {
    return this.#hasEpochs(stored) ? this.mismatchInLog(stored.snapshot, stored.log) : "epochs";
  }

  protected split({
    sequence,
    acceptedEpoch,
    after,
    isReplaced,
    entries,
    currentEpoch,
  }: Write): Write[] {
    const shared = {
      sequence,
      acceptedEpoch,
      isReplaced,
      entries: Entries.NONE,
      currentEpoch: this.currentEpoch,
    };
    const ends = [
      after,
      ...Array.from(entries, ({ term }, at) => ({ index: after.index + 1 + at, term })),
    ];
    return [
      { after },
      ...Array.from(entries, (entry, at) => ({ after: ends[at]!, entries: Entries.of([entry]) })),
      ...(currentEpoch === this.currentEpoch ? [] : [{ after: ends.at(-1)!, currentEpoch }]),
    ].map((fields) => new Write({ ...shared, ...fields }));
  }

  protected createCore(random: Random): ZabCore {
    const { acceptedEpoch, currentEpoch, snapshot } = this;
    const log = new ConfiguredLog(...this.recoverLog());
    return new ZabCore(this.#options, { acceptedEpoch, currentEpoch, snapshot, log }, random);
  }

  #hasEpochs(other: Pick<StoredHistory, "acceptedEpoch" | "currentEpoch">): boolean {
    return other.acceptedEpoch === this.acceptedEpoch && other.currentEpoch === this.currentEpoch;
  }
}
