import type { Committed } from "@quorate/replication";
import { integerBetween, type Random } from "@quorate/runtime";
import { ALL_KEYS, KvStateMachine } from "../src/index.ts";
import { WatchHub } from "../src/watch/watch-hub.ts";
import type { WatchStream } from "../src/watch/watch-stream.ts";
import type { StoreCoverage } from "./kv-coverage.ts";
import type { LeaseOracle } from "./lease-oracle.ts";
import { checkStoreInvariants } from "./store-invariants.ts";
import type { WatchOracle } from "./watch-oracle.ts";

/** Small, so that snapshots have compacted histories and returning nodes miss revisions. */
const KEPT_REVISIONS = 20;

/** Waits that make a store slow, so that its node does other work in the meantime. */
export interface StoreDelays {
  beforeSnapshotIsRead(): Promise<void>;
  beforeRestore(): Promise<void>;
}

/** Records the state after each log entry, and checks that all nodes agree on it. */
export class StoreOracle {
  readonly #hashes = new Map<number, { readonly hash: string; readonly node: string }>();
  readonly #events = new Map<number, string>();

  /** Whether any node has applied this entry. */
  knows(index: number): boolean {
    return this.#hashes.has(index);
  }

  /** Records a node's state hash after an entry. @throws If another node had a different hash. */
  show(node: string, index: number, hash: string): void {
    const known = this.#hashes.get(index);
    if (!known) this.#hashes.set(index, { hash, node });
    else if (known.hash !== hash) {
      const states = `${hash} on ${node}, ${known.hash} on ${known.node}`;
      throw new Error(`the state after entry ${index} is ${states}`);
    }
  }

  /** Records the events of a revision. @throws If another node delivered different events. */
  showEvents(node: string, revision: number, events: string): void {
    const known = this.#events.get(revision);
    if (known === undefined) this.#events.set(revision, events);
    else if (known !== events) {
      throw new Error(`revision ${revision} has events ${events} on ${node}, elsewhere ${known}`);
    }
  }
}

/**
 * A store that reports its state to the oracle after each entry. It also watches all its keys, and
 * checks that the watch delivers every revision once and in order, or reports a compaction.
 */
export class WatchedStore extends KvStateMachine {
  readonly #node: string;
  readonly #oracle: StoreOracle;
  readonly #cover: (name: StoreCoverage) => void;
  readonly #delays: StoreDelays;
  readonly #stream: WatchStream;
  /** The revision that the watch must deliver next. */
  #next = 2;

  constructor(
    node: string,
    oracle: StoreOracle,
    { watches, leases }: { readonly watches: WatchOracle; readonly leases: LeaseOracle },
    cover: (name: StoreCoverage) => void,
    delays: StoreDelays,
    random: Random,
  ) {
    // Every start of every node has other options. Only those in the log may have an effect.
    super({
      keepRevisions: integerBetween(random, KEPT_REVISIONS - 4, KEPT_REVISIONS + 4),
      minLeaseTtlSeconds: integerBetween(random, 1, 3),
    });
    this.listen({
      committed: (revision, entries) => watches.wrote(revision, entries),
      revoked: (id) => {
        this.#checkKeysDeleted(id);
        leases.revoked(id);
      },
    });
    this.#node = node;
    this.#oracle = oracle;
    this.#cover = cover;
    this.#delays = delays;
    this.#stream = new WatchHub(this).openStream();
    this.#stream.watch({ ...ALL_KEYS, startRevision: this.#next });
  }

  override apply(entries: readonly Committed[]): Uint8Array[] {
    return entries.flatMap((entry) => {
      const results = super.apply([entry]);
      // The other nodes reach the same state, which the oracle checks.
      if (!this.#oracle.knows(entry.index)) checkStoreInvariants(this);
      this.#oracle.show(this.#node, entry.index, this.hash());
      // Only sometimes, so that a batch has several revisions, and some come from history.
      if (entry.index % 7 === 0) this.#takeEvents();
      return results;
    });
  }

  override snapshot(): AsyncIterable<Uint8Array> {
    return this.#delayed(super.snapshot());
  }

  override async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    await this.#delays.beforeRestore();
    await super.restore(chunks);
    checkStoreInvariants(this);
  }

  async *#delayed(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    await this.#delays.beforeSnapshotIsRead();
    yield* chunks;
  }

  #checkKeysDeleted(lease: number): void {
    const left = this.reads.range("\0", "\0").find((entry) => entry.lease === lease);
    if (left) throw new Error(`${left.key} outlived its lease ${lease} on ${this.#node}`);
  }

  #takeEvents(): void {
    for (let next = this.#stream.next(); next !== undefined; next = this.#stream.next()) {
      if (next === "working" || next.kind === "progress") continue;
      if (next.kind === "compacted") {
        this.#cover("watches compacted");
        this.#next = next.compactRevision;
        this.#stream.watch({ ...ALL_KEYS, startRevision: this.#next });
        continue;
      }
      for (const revision of new Set(next.batch.events.map(({ kv }) => kv.modRevision))) {
        const events = next.batch.events.filter(({ kv }) => kv.modRevision === revision);
        if (revision !== this.#next) {
          throw new Error(`${this.#node}'s watch delivered ${revision} instead of ${this.#next}`);
        }
        this.#next = revision + 1;
        this.#oracle.showEvents(this.#node, revision, JSON.stringify(events));
        this.#cover("revisions watched");
      }
    }
  }
}
