import {
  aheadOfRecovery,
  Entries,
  type Entry,
  invariant,
  isOfLaterEra,
  payloadOf,
} from "@quorate/replication/internal";
import type { LogPosition } from "@quorate/replication/driver";
import { type AcceptorState, promise, UNTOUCHED } from "../../core/acceptor-state.ts";
import { type Ballot, higherBallot, isSameBallot } from "../../core/ballot.ts";
import type { Persistence } from "../../core/persistence.ts";
import { decodeMembership, type Voter } from "./configuration.ts";
import { Configurations, type DecidedConfiguration, firstVoters } from "./configurations.ts";
import type { LogCoreOptions } from "./log-core-options.ts";
import type { LogRecord } from "./log-record.ts";
import type { KnownConfigurations, Withheld } from "./message.ts";
import type { AcceptedSlot, SlotLog } from "./slot-log.ts";

/** The state that a node loads from disk at startup. */
export interface RecoveredLog {
  readonly promised: Ballot;
  /** The last slot known to be decided. At least the snapshot's index. */
  readonly decided: number;
  readonly configurations: readonly DecidedConfiguration[];
  /** Same as in `StateRecord`. */
  readonly contestedRound?: number | undefined;
  /**
   * Set if this node was recovered. It is then the only voter until the first of `configurations`
   * takes effect.
   */
  readonly survivor?: Voter | undefined;
  /** The last position that the newest snapshot covers. Everything up to it is applied. */
  readonly snapshot: LogPosition;
  readonly log: SlotLog;
}

/**
 * The acceptor for all slots, with one promise that covers them all. It also tracks which slots are
 * decided. This class holds all of a node's durable state and records every change for the disk.
 */
export class LogAcceptor {
  readonly log: SlotLog;
  /**
   * The configurations of the current era. Each recovery from a lost majority starts a new era,
   * which is a higher range of rounds, and discards the earlier configurations.
   */
  configurations: Configurations;
  /** The last position that the newest snapshot on disk covers. */
  snapshot: LogPosition;
  readonly #id: string;
  readonly #options: Pick<LogCoreOptions, "window" | "voters">;
  readonly #persistence: Persistence<LogRecord, Withheld>;
  #state: AcceptorState<never>;
  #decided: number;
  /**
   * The last value of `decided` that was submitted for writing. `#durableDecided` is the last one
   * whose write has completed.
   */
  #recordedDecided: number;
  #durableDecided: number;
  /** The round of the promise on disk. */
  #durableRound: number;
  #match = 0;
  /**
   * The promised round, if this node had promised another ballot of that round before. It then
   * follows the higher ballot but rejects its prepare, so that it never helps to elect two leaders
   * in one round.
   */
  #contestedRound: number | undefined;
  /** Slots of decided configurations that may not be on disk yet. */
  #unrecorded: number[] = [];
  /** Every configuration decided up to this slot is known. */
  #configurationsKnownUpTo: number;
  #hasDurableMachine = false;
  readonly #isSurvivor: boolean;

  constructor(
    options: LogCoreOptions,
    recovered: RecoveredLog,
    persistence: Persistence<LogRecord, Withheld>,
  ) {
    this.#id = options.id;
    this.#options = options;
    this.#persistence = persistence;
    this.log = recovered.log;
    this.snapshot = recovered.snapshot;
    this.#state = { ...UNTOUCHED, promised: recovered.promised };
    this.#decided = Math.max(recovered.decided, recovered.snapshot.index);
    this.#recordedDecided = this.#decided;
    this.#durableDecided = this.#decided;
    this.#durableRound = recovered.promised.round;
    this.#contestedRound = recovered.contestedRound;
    this.#configurationsKnownUpTo = this.#decided;
    const { survivor, configurations } = recovered;
    this.#isSurvivor = survivor !== undefined;
    const { window, voters } = options;
    const first = firstVoters(voters, recovered.promised.round, survivor);
    this.configurations = new Configurations(window, first, configurations);
    this.#recount();
  }

  get promised(): Ballot {
    return this.#state.promised;
  }

  /** Every slot up to this one is decided, and its entry is in the log or covered by a snapshot. */
  get decided(): number {
    return this.#decided;
  }

  /**
   * The value of `decided` to report to the leader. It stays below the last slot of the previous
   * configuration until the disk records that slot as decided. Otherwise a restart could bring back
   * voters that were shut down.
   */
  get reportedDecided(): number {
    const boundary = this.#lastSlotOfPreviousVoters;
    return this.#durableDecided < boundary ? boundary - 1 : this.#decided;
  }

  /** Every slot up to this one is decided, or accepted in the promised ballot. */
  get match(): number {
    return this.#match;
  }

  /**
   * The last slot that may be applied. A configuration must be persisted before its slot is
   * applied, because a snapshot may then replace its entry. A durable state machine also waits for
   * an entry that replaces another one.
   */
  get mayApplyUpTo(): number {
    const durable = this.#hasDurableMachine ? this.#persistence.applicableIndex : this.#decided;
    return Math.min(this.#decided, durable, (this.#unrecorded[0] ?? Number.POSITIVE_INFINITY) - 1);
  }

  /** The message that precedes a snapshot, which contains no configurations. */
  get knownConfigurations(): KnownConfigurations {
    const { decided: configurations } = this.configurations;
    return { type: "configurations", upTo: this.#configurationsKnownUpTo, configurations };
  }

  /**
   * Whether the voters after slot `index` are known and persisted, as a snapshot of it requires.
   */
  knowsConfigurationsUpTo(index: number): boolean {
    return index <= this.#configurationsKnownUpTo && this.#unrecorded.length === 0;
  }

  /** Whether a known configuration was decided in a slot after `after`, up to `upTo`. */
  hasConfigurationIn(after: number, upTo: number): boolean {
    return this.configurations.decided.some(({ index }) => index > after && index <= upTo);
  }

  /** Whether a promise of `round` or a later one is on disk. */
  hasStoredRound(round: number): boolean {
    return round <= this.#durableRound;
  }

  /**
   * Phase 1b. Returns false if a higher ballot, or another ballot of the same round, was promised.
   * A round therefore has at most one leader, like a Raft term.
   */
  prepare(ballot: Ballot): boolean {
    const { promised } = this.#state;
    if (ballot.round === this.#contestedRound) return false;
    if (ballot.round === promised.round && !isSameBallot(ballot, promised)) return false;
    return this.#raise(ballot);
  }

  /** Promises the ballot of a leader's heartbeat. Returns false if a higher one was promised. */
  follow(ballot: Ballot): boolean {
    return this.#raise(ballot);
  }

  /**
   * Phase 2b for consecutive slots. Accepting also raises the promise. Returns false if a higher
   * ballot was promised.
   */
  accept(ballot: Ballot, first: number, entries: Entries): boolean {
    if (!this.#raise(ballot)) return false;
    for (let at = 0; at < entries.length; at++) {
      if (!this.#isNew(first + at, ballot)) continue;
      let end = at + 1;
      while (end < entries.length && this.#isNew(first + end, ballot)) end++;
      this.#put(ballot, first + at, entries.slice(at, end));
      at = end;
    }
    this.#recount();
    return true;
  }

  /**
   * Marks the slots up to `index` as decided, as far as they were accepted in the promised ballot.
   */
  decide(index: number): void {
    this.#decideUpTo(Math.min(index, this.#match));
  }

  /**
   * Notes that a durable state machine applied the slots up to `index` before a restart, so their
   * configurations are on disk. The log's entries in them may not be the decided ones.
   */
  appliedBefore(index: number, term: number): void {
    const isOfEarlierEra = this.#isSurvivor && isOfLaterEra(this.promised.round, term);
    if (isOfEarlierEra && this.log.termAt(index) !== term) throw aheadOfRecovery(this.#id, index);
    this.#hasDurableMachine = true;
    this.#configurationsKnownUpTo = Math.max(this.#configurationsKnownUpTo, index);
  }

  /**
   * Stores slots that another node reports as decided, replacing what this node accepted in them.
   */
  learn(decided: readonly AcceptedSlot[]): void {
    const before = this.#decided;
    for (const { slot, ballot, entry } of decided) {
      if (slot <= this.#decided) continue;
      if (slot !== this.#decided + 1) break;
      // New voters may not know the rounds that the earlier ones have used. Promising
      // the ballot keeps this node from reusing one of them.
      if (entry.kind === "configuration") this.#raise(ballot);
      // The reported ballot may be lower than the deciding one, so even an entry accepted in it may
      // be wrong, and is replaced. The slot's ballot never decreases, because this node's
      // acceptance may be part of the deciding quorum.
      this.#put(higherBallot(ballot, this.log.ballotAt(slot) ?? ballot), slot, Entries.of([entry]));
      this.#decideUpTo(slot);
    }
    // These slots count toward `match` only as decided ones, and a restart must not lower it.
    if (this.#decided > before) this.#record();
    this.#recount();
  }

  #decideUpTo(upTo: number): void {
    for (let slot = this.#decided + 1; slot <= upTo; slot++) {
      const kind = this.log.kindAt(slot);
      invariant(kind, "a slot without an entry would be decided");
      if (kind === "configuration") this.#configure(slot, this.log.entryAt(slot)!);
    }
    this.#decided = Math.max(this.#decided, upTo);
    this.#configurationsKnownUpTo = Math.max(this.#configurationsKnownUpTo, this.#decided);
    // `decided` is usually stored only along with later entries. When the voters change, it needs a
    // write of its own, which `reportedDecided` waits for.
    if (this.#recordedDecided >= this.#lastSlotOfPreviousVoters) return;
    this.#recordedDecided = this.#decided;
    this.#record();
    this.#persistence.promise(this.#id, { type: "decided-recorded", decided: this.#decided });
  }

  get #lastSlotOfPreviousVoters(): number {
    return this.configurations.firstSlotOf(this.#decided + 1) - 1;
  }

  /** Replaces all slots up to `last` with a snapshot. */
  restore(last: LogPosition): void {
    invariant(last.index > this.#decided, `the snapshot at ${last.index} would undo decided slots`);
    this.snapshot = last;
    this.log.trimTo(last);
    this.#decided = last.index;
    this.#recordedDecided = last.index;
    this.#durableDecided = last.index;
    this.#match = Math.max(this.#match, this.#decided);
    this.#recount();
    this.#record(last.index);
  }

  /** Stores the configurations that another node reports as decided up to slot `upTo`. */
  learnConfigurations(upTo: number, decided: readonly DecidedConfiguration[]): void {
    if (upTo <= this.#configurationsKnownUpTo) return;
    let firstNew: number | undefined;
    for (const each of decided) {
      if (each.index <= this.#configurationsKnownUpTo) continue;
      if (this.configurations.decide(each.index, each)) firstNew ??= each.index;
    }
    this.#configurationsKnownUpTo = upTo;
    if (firstNew !== undefined) this.#recordConfigurations(firstNew);
  }

  /** Called when the configurations decided up to slot `upTo` are on disk. */
  recorded(upTo: number): void {
    this.#unrecorded = this.#unrecorded.filter((index) => index > upTo);
  }

  /** Called once the disk records that the slots up to `decided` are decided. */
  decidedRecorded(decided: number): void {
    this.#durableDecided = Math.max(this.#durableDecided, decided);
  }

  /** Called once a promise of `round` is on disk. */
  roundRecorded(round: number): void {
    this.#durableRound = round;
  }

  #raise(ballot: Ballot): boolean {
    const before = this.#state;
    const after = promise(before, ballot);
    if (!after) return false;
    this.#state = after;
    if (after === before) return true;
    const isContested = ballot.round === before.promised.round && before.promised.node !== "";
    this.#contestedRound = isContested ? ballot.round : undefined;
    if (isOfLaterEra(ballot.round, before.promised.round)) {
      const { window, voters } = this.#options;
      this.configurations = new Configurations(window, firstVoters(voters, ballot.round));
      this.#configurationsKnownUpTo = this.#decided;
    }
    this.#match = this.#decided;
    this.#recount();
    this.#record();
    this.#persistence.promise(this.#id, { type: "round-recorded", round: ballot.round });
    return true;
  }

  #isNew(slot: number, ballot: Ballot): boolean {
    if (slot <= this.#decided) return false;
    const accepted = this.log.ballotAt(slot);
    return accepted === undefined || !isSameBallot(accepted, ballot);
  }

  #put(ballot: Ballot, first: number, entries: Entries): void {
    invariant(first > this.#decided, "a decided slot would be overwritten");
    const cursor = entries.cursor();
    for (let slot = first; slot <= this.log.lastIndex && cursor.next(); slot++) {
      const replacedTerm = this.log.termAt(slot);
      if (replacedTerm && replacedTerm !== cursor.term) this.#persistence.guard(slot);
    }
    this.log.put(first, ballot, entries);
    const decided = this.#decided;
    this.#persistence.record({ kind: "accepted", ballot, first, entries, decided }, 0, first);
  }

  #recount(): void {
    this.#match = Math.max(this.#match, this.#decided);
    for (let next = this.#match + 1; ; next++) {
      const ballot = this.log.ballotAt(next);
      if (!ballot || !isSameBallot(ballot, this.#state.promised)) return;
      this.#match = next;
    }
  }

  #configure(slot: number, entry: Entry): void {
    // A recovery discards the configurations of earlier eras.
    if (isOfLaterEra(this.promised.round, entry.term)) return;
    if (!this.configurations.decide(slot, decodeMembership(payloadOf(entry)))) return;
    this.#recordConfigurations(slot);
  }

  #recordConfigurations(upTo: number): void {
    this.#unrecorded.push(upTo);
    this.#record();
    this.#persistence.promise(this.#id, { type: "recorded", upTo });
  }

  #record(restoredUpTo?: number): void {
    const { promised } = this.#state;
    const { decided: configurations } = this.configurations;
    const contestedRound = this.#contestedRound;
    this.#persistence.record({
      kind: "state",
      promised,
      decided: this.#decided,
      configurations,
      ...(contestedRound !== undefined && { contestedRound }),
      ...(restoredUpTo !== undefined && { restoredUpTo }),
    });
  }
}
