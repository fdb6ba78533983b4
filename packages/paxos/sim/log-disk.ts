import { Entries, type Entry } from "@quorate/replication/internal";
import type { Random } from "@quorate/runtime";
import {
  coreOptions,
  ExploredDisk,
  isSame,
  nodeNames,
  type Setup,
  type StoragePlace,
} from "@quorate/test-kit/explorer";
import type { Identity } from "../src/core/identity.ts";
import { Write } from "../src/core/persistence.ts";
import type { Ballot } from "../src/index.ts";
import { NO_BALLOT } from "../src/core/ballot.ts";
import { nextIncarnation } from "../src/core/identity.ts";
import { type AcceptedSlot, SlotLog } from "../src/log/core/slot-log.ts";
import type { DecidedConfiguration } from "../src/log/core/configurations.ts";
import { LogCore } from "../src/log/core/log-core.ts";
import type { LogCoreOptions } from "../src/log/core/log-core-options.ts";
import type { Message as LogMessage } from "../src/log/core/message.ts";
import type { LogRecord } from "../src/log/core/log-record.ts";
import { LogWalStorage } from "../src/log/storage/log-wal-storage.ts";
import type { RecoveredNode } from "../src/log/storage/paxos-log-storage.ts";
import { compare } from "./log-proof.ts";

/** Separates the storage IDs, so that the incarnations of two disks never meet. */
const INCARNATIONS_PER_DISK = 1_000_000;

/** Lamport's α in a setup. */
export function windowOf({ batchEntries = 8, options }: Setup): number {
  return { window: batchEntries, ...options }.window;
}

/** The specification of `LogWalStorage`: records in their order, and a run's head before its entries. */
export class LogDisk extends ExploredDisk<Write<LogRecord>> {
  identity: Identity;
  /** The highest ballot in any record. */
  promised: Ballot = NO_BALLOT;
  decided = 0;
  contestedRound: number | undefined;
  configurations: readonly DecidedConfiguration[] = [];
  readonly accepted = new Map<number, AcceptedSlot>();
  readonly #options: LogCoreOptions;
  /** The last explicit promise. The higher ballot of a learned slot is lost with that slot. */
  #binding: Ballot = NO_BALLOT;

  constructor(id: string, setup: Setup, wipes: number = 0) {
    super();
    const number = wipes * setup.nodes + nodeNames(setup.nodes).indexOf(id) + 1;
    const storageId = number * INCARNATIONS_PER_DISK;
    this.identity = { node: id, storageId, incarnation: storageId, votes: number <= setup.voters };
    // The window already limits the entries in flight.
    const options = { maxInflightMessages: 256, ...setup.options };
    this.#options = { ...coreOptions(id, { ...setup, options }), window: windowOf(setup) };
  }

  complete({ records }: Write<LogRecord>): void {
    for (const record of records) {
      const ballot = record.kind === "state" ? record.promised : record.ballot;
      if (compare(ballot, this.promised) > 0) this.promised = ballot;
      this.decided = Math.max(this.decided, record.decided);
      if (record.kind === "state") {
        this.#binding = ballot;
        this.contestedRound = record.contestedRound;
        this.configurations = record.configurations;
        continue;
      }
      for (const [at, entry] of [...record.entries].entries()) {
        this.accepted.set(record.first + at, { slot: record.first + at, ballot, entry });
      }
    }
  }

  entryAt(slot: number): Entry | undefined {
    return this.accepted.get(slot)?.entry;
  }

  contradicts(slot: number, { term, kind }: Entry): boolean {
    const hasConfiguration = this.configurations.some(({ index }) => index === slot);
    if (kind === "configuration" && !hasConfiguration) return true;
    return (this.entryAt(slot)?.term ?? term) !== term;
  }

  backs(message: LogMessage): boolean {
    if (message.type !== "promise" && message.type !== "accepted") return true;
    if (compare(message.ballot, this.promised) > 0) return false;
    if (message.type === "accepted") {
      for (
        let slot = Math.max(this.decided, this.snapshot.index) + 1;
        slot <= message.match;
        slot++
      ) {
        if (!this.accepted.has(slot)) return false;
      }
    }
    return true;
  }

  mirrors({ server: { acceptor } }: LogCore): boolean {
    const { promised, log } = acceptor;
    const { lastIndex } = log;
    if (compare(promised, this.promised) > 0) return false;
    return (
      lastIndex <= this.snapshot.index ||
      isSame(log.ballotAt(lastIndex), this.accepted.get(lastIndex)?.ballot)
    );
  }

  createStorage({
    directory,
    openWal,
    fileSystem,
    random,
    overrides,
  }: StoragePlace): LogWalStorage {
    const { id: nodeId, voters, window } = this.#options;
    return new LogWalStorage(
      { directory, nodeId, voters, window, bootstrap: true, openWal, ...overrides },
      fileSystem,
      random,
    );
  }

  override get incompatibleOptions(): object[] {
    const { window } = this.#options;
    return [window - 1, window + 1].filter(Boolean).map((other) => ({ window: other }));
  }

  mismatchIn(found: RecoveredNode): string | undefined {
    const { identity, promised, snapshot, log } = found;
    const earlierStarts = this.identity.incarnation - this.identity.storageId - 1;
    if (
      identity.votes !== this.identity.votes ||
      identity.incarnation - identity.storageId < earlierStarts
    )
      return "identity";
    if (compare(promised, this.#binding) < 0 || compare(promised, this.promised) > 0)
      return "promise";
    // Otherwise a late accept could replace a learned entry whose decision was not stored.
    if (this.#retained.some(({ ballot }) => compare(ballot, promised) > 0)) return "promise";
    if (found.contestedRound !== this.contestedRound) return "contested round";
    if (!isSame(snapshot, this.snapshot)) return "snapshot";
    if (found.decided !== Math.max(this.decided, snapshot.index)) return "decided slot";
    if (!isSame(found.configurations, this.configurations)) return "configurations";
    return isSame(log.accepted(snapshot.index + 1), this.#retained) ? undefined : "entries";
  }

  protected split({ sequence, records }: Write<LogRecord>): Write<LogRecord>[] {
    return records.flatMap(splitRun).map((record) => new Write(sequence, [record]));
  }

  protected createCore(random: Random): LogCore {
    const { promised, contestedRound, configurations, snapshot } = this;
    const decided = Math.max(this.decided, snapshot.index);
    const log = new SlotLog(snapshot, this.#retained);
    this.identity = nextIncarnation(this.identity);
    const recovered = { promised, contestedRound, decided, configurations, snapshot, log };
    return new LogCore(this.#options, this.identity, recovered, random);
  }

  get #retained(): AcceptedSlot[] {
    return [...this.accepted.values()]
      .filter(({ slot }) => slot > this.snapshot.index)
      .sort((a, b) => a.slot - b.slot);
  }
}

function splitRun(record: LogRecord): LogRecord[] {
  if (record.kind === "state") return [record];
  const slots = [...record.entries].map((entry, at) => ({
    ...record,
    first: record.first + at,
    entries: Entries.of([entry]),
  }));
  return [{ ...record, entries: Entries.NONE }, ...slots];
}
