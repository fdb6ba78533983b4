import { Entries } from "@quorate/replication/internal";
import type { Random } from "@quorate/runtime";
import {
  coreOptions,
  GaplessDisk,
  isSame,
  type Setup,
  type StoragePlace,
} from "@quorate/test-kit/explorer";
import { Write } from "../src/core/persistence.ts";
import type { CoreOptions } from "../src/core/core-options.ts";
import type { Message } from "../src/core/message.ts";
import { RaftCore } from "../src/core/raft-core.ts";
import { RaftLog } from "../src/core/raft-log.ts";
import type { RecoveredState } from "../src/core/server.ts";
import { WalStorage } from "../src/index.ts";

/** The `firstIndex` of a record that changes no entry. */
const NO_INDEX = Infinity;

/** The specification of `WalStorage`: the term and vote, then the truncation, then each entry. */
export class RaftDisk extends GaplessDisk<Write> {
  hardState: RecoveredState["hardState"] = { term: 0, votedFor: undefined };
  readonly #options: CoreOptions;

  constructor(id: string, setup: Setup) {
    super();
    this.#options = { readLeases: setup.leases ?? false, ...coreOptions(id, setup) };
  }

  complete({ hardState, resetTo, firstIndex, entries }: Write): void {
    if (hardState) this.hardState = hardState;
    if (resetTo) this.log.resetTo(resetTo);
    if (firstIndex !== NO_INDEX) this.log.put(firstIndex, [...entries]);
  }

  backs(message: Message, to: string): boolean {
    const { type, term } = message;
    if (type === "vote-granted") return this.#has({ term, votedFor: to });
    if (type === "vote-request")
      return this.#has({ term, votedFor: this.#options.id }) && isSame(message.last, this.log.last);
    // A node without a stored term does not assume at its start that it has granted a lease.
    const isLease = type === "heartbeat-reply" && message.readRound > 0 && this.#options.readLeases;
    if (isLease) return this.hardState.term > 0;
    if (type !== "append-accepted") return true;
    return term === this.hardState.term && message.matchIndex <= this.log.lastIndex;
  }

  mirrors({ server }: RaftCore): boolean {
    return (
      this.#has(server) &&
      server.log.lastIndex === this.log.lastIndex &&
      this.log.has(server.log.last)
    );
  }

  createStorage({ directory, openWal, fileSystem, random, overrides }: StoragePlace): WalStorage {
    const { id: nodeId, voters } = this.#options;
    return new WalStorage({ directory, nodeId, voters, openWal, ...overrides }, fileSystem, random);
  }

  mismatchIn({ hardState, snapshot, log }: RecoveredState): string | undefined {
    return this.#has(hardState) ? this.mismatchInLog(snapshot, log) : "term or vote";
  }

  protected split({ sequence, hardState, resetTo, firstIndex, entries }: Write): Write[] {
    const nothing = {
      sequence,
      hardState: undefined,
      resetTo: undefined,
      firstIndex: NO_INDEX,
      entries: Entries.NONE,
    };
    return [
      ...(hardState ? [{ hardState }] : []),
      ...(resetTo || firstIndex <= this.log.lastIndex ? [{ resetTo, firstIndex }] : []),
      ...Array.from(entries, (entry, at) => ({
        firstIndex: firstIndex + at,
        entries: Entries.of([entry]),
      })),
    ].map((fields) => new Write({ ...nothing, ...fields }));
  }

  protected createCore(random: Random): RaftCore {
    const { hardState, snapshot } = this;
    return new RaftCore(
      this.#options,
      { hardState, snapshot, log: new RaftLog(...this.recoverLog()) },
      random,
    );
  }

  #has({ term, votedFor }: RecoveredState["hardState"]): boolean {
    return term === this.hardState.term && votedFor === this.hardState.votedFor;
  }
}
