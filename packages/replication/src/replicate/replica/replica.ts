/**
 * The state machine behind `replicate()`.
 *
 * It applies the writes in the log, which depend on no code of this node. User code affects the
 * state only in the replay of an earlier release's log (`call-log/`).
 */
import { ByteReader } from "../../core/byte-reader.ts";
import type { Committed, StateMachine } from "../../state-machine.ts";
import { tentatively, tryCall } from "../actions/run-batch.ts";
import {
  describeDoubt,
  replayBatch,
  type Verification,
  verifyCalls,
} from "../call-log/call-log.ts";
import type { Program } from "../definition/definition.ts";
import { coversShape, mergeShapes, type Shape } from "../definition/shape.ts";
import { mayLackEvents } from "../entries/code-digest.ts";
import type { TopicEvent } from "../entries/emitted-events.ts";
import {
  type Batch,
  type Declaration,
  decodeEntry,
  type Entry,
  type Hold,
  type Install,
  isOfCallLog,
  OUTCOME,
  type Piece,
  type RanBatch,
  type Round,
  type TransferEntry,
} from "../entries/entry.ts";
import { formatMark } from "../entries/position.ts";
import { AppliedRound, type TimerArguments } from "../history/action-history.ts";
import { StoredKeys } from "../keys/stored-keys.ts";
import { OverflowError } from "../state/engine-limits.ts";
import { FrozenState } from "../state/frozen-state.ts";
import { adjustKeyCount } from "../state/object-facts.ts";
import { sizeOfState } from "../state/state-size.ts";
import { setProperty } from "../state/value-kind.ts";
import { applyWrites } from "../state/write-decoder.ts";
import { type ScheduledCall, Timers } from "../timers/timers.ts";
import { undeclaredIn } from "./declared-properties.ts";
import type { Lineage, VersionedState } from "./migration.ts";
import { isUsed, type Progress, recordBatch, recordLongRun, resetLongRun } from "./progress.ts";
import { decodeImage, encodeImage, type StateImage } from "./state-image.ts";
import { type Received, type Transfer, TransferReceiver } from "./transfer-receiver.ts";

/** A replica as it was at one moment. It remains valid until `release` is called. */
export interface FrozenReplica extends VersionedState {
  /** The log index of the last entry. */
  readonly index: number;
  readonly mark: string;
  readonly frozen: FrozenState;
  readonly release: () => void;
}

/** What an entry has done to the state. The log reuses the bytes of `entry` afterwards. */
export type Effect =
  | { readonly entry: Uint8Array; readonly fired?: readonly TimerArguments[] | undefined }
  | { readonly install: Install; readonly previousVersion: number; readonly wasConverted: boolean };

/** Receives a replica's events. Its methods are called during `apply` and must not throw. */
export interface ReplicaObserver {
  applying?(batch: RanBatch): void;
  /**
   * @param errors If another node ran this node's batch: what its rejected calls throw on this one,
   * by position. Unlike the errors in the log, they are instances of the program's classes.
   */
  applied?(batch: RanBatch, errors: ReadonlyMap<number, unknown>): void;
  /** `ran` is called only while this returns true for some observer. */
  wantsActions?(): boolean;
  /** Called with the actions of a round that did not throw. */
  ran?(round: AppliedRound): void;
  /** Called with the events of a round, if it has any. */
  emitted?(events: readonly TopicEvent[]): void;
  /** Called for a change by code that may emit fewer events than this node's. */
  missedEvents?(): void;
  /** Called with the actions that changed the state, or with none if no action did. */
  changed?(index: number, actions: readonly string[]): void;
  /** Called when a transfer or a restore has replaced the state, or without an ID when a snapshot has. */
  replaced?(transferId?: string): void;
  /** Called after each entry. */
  recorded?(effect: Effect | undefined): void;
  postponesSnapshot?(): boolean;
  /** A snapshot, after which the log drops entries, ends only after this. It must not reject. */
  snapshotting?(): Promise<void>;
  /** Called after each run of entries, and after a restore. */
  advanced?(): void;
}

const NO_RESULT = new Uint8Array(0);
/** Passed to `replaced` for a round that restores a path. No transfer has this ID. */
const PATH_RESTORE = "path";

export class Replica implements StateMachine {
  readonly concurrentSnapshots = true;
  readonly borrowsCommands = true;
  /** Size of the last snapshot that this replica wrote. */
  snapshotBytes = 0;
  readonly #program: Program;
  readonly #caller: string;
  readonly #observers: ReplicaObserver[] = [];
  #state: object = {};
  #timers: Timers;
  #keys = new StoredKeys();
  /** The states that snapshots and backups are reading. */
  readonly #frozen = new Set<FrozenState>();
  #progress: Progress = { index: 0, version: 0, timeMs: 0, sequences: new Map(), verified: 0 };
  #receiver = new TransferReceiver();
  /** Undefined once a release that logs writes has installed the state. */
  #verification: Verification | undefined = { calls: [], divergence: undefined };
  #newProperties: object | undefined;
  #mustDeclare = false;
  /** That of the entry that is being applied. */
  #effect: Effect | undefined;

  /** @param caller The ID in this node's own batches. */
  constructor(program: Program, caller: string) {
    this.#program = program;
    this.#caller = caller;
    this.#timers = new Timers(program);
  }

  get timers(): Timers {
    return this.#timers;
  }

  get keys(): StoredKeys {
    return this.#keys;
  }

  get state(): object {
    return this.#state;
  }

  get index(): number {
    return this.#progress.index;
  }

  get epoch(): number {
    return this.#progress.epoch ?? 0;
  }

  get mark(): string {
    return formatMark(this.#progress);
  }

  get revision(): number {
    return this.#progress.revision ?? 0;
  }

  get hold(): Progress["hold"] {
    return this.#progress.hold;
  }

  get longRun(): Progress["longRun"] {
    return this.#progress.longRun;
  }

  get version(): number {
    return this.#progress.version;
  }

  get declared(): readonly string[] | undefined {
    return this.#progress.declared;
  }

  get shape(): Shape | undefined {
    return this.#progress.shape;
  }

  /** Whether this node's `state` option has a path or a kind that it must declare before it serves. */
  get mustDeclare(): boolean {
    return this.#mustDeclare;
  }

  /** The top-level properties among those. */
  get newProperties(): object | undefined {
    return this.#newProperties;
  }

  /** The value of `this.now` in the latest call. */
  get timeMs(): number {
    return this.#progress.timeMs;
  }

  /** The transfer in progress, unless an earlier release has begun it. */
  get transfer(): Readonly<Transfer> | undefined {
    const { transfer } = this.#receiver;
    return transfer?.isCurrent && transfer;
  }

  /**
   * A snapshot would copy a transfer's parts in one step, and be outdated at its installation. After
   * one with a wrong replay of logged calls, the right actions could no longer repeat that replay.
   */
  get postponesSnapshot(): boolean {
    const isUnverified = !!this.#verification?.calls.length || this.doubt !== undefined;
    if (this.#observers.some((observer) => observer.postponesSnapshot?.())) return true;
    return isUnverified || (this.#receiver.transfer?.frames.length ?? 0) > 1;
  }

  /** Whether this release has installed a state, so that all replicas are known to be identical. */
  get isConverted(): boolean {
    return !this.#verification;
  }

  /** Why the replay of an earlier release's log may have given the wrong state. */
  get doubt(): string | undefined {
    return this.#verification && describeDoubt(this.#verification);
  }

  /** Whether a call other than a timer's has made a change, or a backup restored. */
  get isUsed(): boolean {
    return isUsed(this.#progress);
  }

  get lineage(): Lineage {
    const { history, lastChange } = this.#progress;
    return { storeId: history, lastChange };
  }

  /** Passes all later events to `observer`, after the observers that were added before it. */
  observe(observer: ReplicaObserver): void {
    this.#observers.push(observer);
  }

  lastSequenceOf(caller: string): number {
    return this.#progress.sequences.get(caller) ?? 0;
  }

  /** Repairs the indexes of the timers, after a change to them was interrupted and undone. */
  rebuildTimers(): void {
    this.#timers = new Timers(this.#program, this.#timers.all());
  }

  /** Unlike `freeze`, it does not list the timers and the keys, and so takes constant time. */
  freezeState(): Pick<FrozenReplica, "state" | "frozen" | "release"> {
    const frozen = new FrozenState();
    this.#frozen.add(frozen);
    return { state: this.#state, frozen, release: () => void this.#frozen.delete(frozen) };
  }

  freeze(): FrozenReplica {
    const { version, declared, shape, index, mark, lineage } = this;
    return {
      ...this.freezeState(),
      version,
      declared,
      shape,
      index,
      mark,
      ...lineage,
      timers: this.#timers.all(),
      keys: this.#keys.all(),
      sequences: new Map(this.#progress.sequences),
    };
  }

  apply(entries: readonly Committed[]): Uint8Array[] {
    for (const { index, command } of entries) {
      this.#progress.index = index;
      const entry = decodeEntry(command);
      try {
        if (!isOfCallLog(command)) this.#applyEntry(entry, command);
        else if (this.#verification) this.#replay(entry, this.#verification);
      } catch (error) {
        if (!(error instanceof OverflowError)) throw error;
        // No replica has ever applied this call or the rest of its round, or acknowledged them.
        this.#replaced();
      }
      for (const observer of this.#observers) observer.recorded?.(this.#effect);
      this.#effect = undefined;
    }
    for (const observer of this.#observers) observer.advanced?.();
    return entries.map(() => NO_RESULT);
  }

  snapshot(): AsyncIterable<Uint8Array> {
    const contents = this.freeze();
    const header = [{ ...this.#progress, transfer: this.#receiver.transfer }, this.#verification];
    return this.#stream(encodeImage("snapshot", { ...contents, header }), contents.release);
  }

  async *#stream(chunks: Iterable<Uint8Array>, release: () => void): AsyncIterable<Uint8Array> {
    try {
      let bytes = 0;
      for (const chunk of chunks) {
        bytes += chunk.length;
        yield chunk;
      }
      this.snapshotBytes = bytes;
      for (const observer of this.#observers)
        if (observer.snapshotting) await observer.snapshotting();
    } finally {
      release();
    }
  }

  async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    this.#load(await decodeImage("snapshot", chunks));
  }

  #load({ header, state, timers, keys }: StateImage): void {
    const [{ transfer, ...progress }, verification] = header as [
      Progress & { transfer: Transfer | undefined },
      Verification | undefined,
    ];
    this.#state = state;
    this.#timers = new Timers(this.#program, timers);
    this.#keys = new StoredKeys(keys);
    this.#progress = progress;
    this.#receiver = new TransferReceiver(transfer);
    this.#verification = verification;
    this.#replaced();
    for (const observer of this.#observers) observer.advanced?.();
  }

  #applyEntry(entry: Entry, encoded: Uint8Array): void {
    if (entry.kind === "round") this.#applyRound(entry, encoded);
    else if (entry.kind === "hold") this.#applyHold(entry);
    else if (entry.kind === "piece") this.#applyPiece(entry);
    else if (entry.kind === "declare") this.#declare(entry, encoded);
    else this.#applyTransfer(entry as TransferEntry, true);
  }

  /** Applies an entry of a release that logs calls. */
  #replay(entry: Entry, verification: Verification): void {
    const progress = this.#progress;
    if (entry.kind === "batch") {
      if (this.#receiver.transfer || entry.version !== progress.version) return;
      if (entry.sequence <= this.lastSequenceOf(entry.caller)) return;
      const ran = tentatively(this.#program, this, (scope) =>
        replayBatch(scope, verification, entry, progress.index),
      );
      this.#applyBatch(ran);
    } else if (entry.kind !== "checkpoint") this.#applyTransfer(entry as TransferEntry, false);
    // Only the first checkpoint of a range counts, and none of a replaced state.
    else if (entry.from === progress.verified) {
      progress.verified += entry.digests.length;
      verifyCalls(verification, entry);
    }
  }

  /** Makes replicas skip every round that has run before this entry. */
  #revise(): void {
    const progress = this.#progress;
    progress.revision = progress.index;
    progress.hold = progress.pieces = undefined;
  }

  #applyHold({ by, forMs, replaces, longRun }: Hold): void {
    if (this.hold && this.hold.index !== replaces) return;
    this.#revise();
    this.#progress.hold = { by, forMs, index: this.index };
    recordLongRun(this.#progress, longRun);
  }

  #applyPiece({ id, piece, pieces, bytes }: Piece): void {
    const progress = this.#progress;
    if (piece === 0) progress.pieces = { id, bytes: [] };
    const received = progress.pieces;
    if (received?.id !== id || received.bytes.length !== piece) return;
    if (received.bytes.push(bytes) < pieces) return;
    progress.pieces = undefined;
    const whole = Buffer.concat(received.bytes);
    this.#applyEntry(decodeEntry(whole), whole);
  }

  #applyRound(round: Round, encoded: Uint8Array): void {
    const { base, batches, longRun, hasRejected } = round;
    recordLongRun(this.#progress, longRun);
    if (base !== this.revision || this.transfer) return;
    this.#revise();
    if (hasRejected) resetLongRun(this.#progress);
    const observers = this.#observers;
    const { index } = this;
    const wantsActions = observers.some((observer) => observer.wantsActions?.());
    const ran = wantsActions ? new AppliedRound(index) : undefined;
    const allFired: TimerArguments[] = [];
    for (const batch of batches) {
      for (const observer of observers) observer.applying?.(batch);
      const errors = new Map<number, unknown>();
      const needsErrors = batch.caller === this.#caller && batch.run === undefined;
      const fired = this.#applyBatch(batch, needsErrors ? this.#retry(batch, errors) : undefined);
      ran?.add(batch, fired);
      allFired.push(fired);
      for (const observer of observers) observer.applied?.(batch, errors);
    }
    this.#effect = {
      entry: encoded,
      fired: allFired.some(({ size }) => size) ? allFired : undefined,
    };
    if (round.restored) return this.#replaced(PATH_RESTORE);
    if (this.version !== this.#program.version) return;
    // Listeners and subscribers count by log index, so they get all batches of a round at once.
    const events: TopicEvent[] = [];
    const changedBy: string[] = [];
    for (const batch of batches) {
      for (const event of batch.events) events.push({ index, ...event });
      changedBy.push(...batch.changedBy);
    }
    const isIncomplete = mayLackEvents(this.#program, round);
    for (const observer of observers) {
      if (ran && !ran.isEmpty) observer.ran?.(ran);
      if (events.length > 0) observer.emitted?.(events);
      if (changedBy.length === 0) continue;
      if (isIncomplete) observer.missedEvents?.();
      observer.changed?.(index, changedBy);
    }
  }

  /** @param onRejected Called for each call that threw, while the state is the one that it saw. */
  #applyBatch(
    batch: Omit<RanBatch, "calls">,
    onRejected?: (position: number) => void,
  ): TimerArguments {
    const { outcomes, timers } = batch;
    recordBatch(this.#progress, batch);
    const writes = new ByteReader(batch.writes);
    const onTouch = this.#frozen.size > 0 ? this.#preserve : undefined;
    const fired = new Map<number, readonly unknown[]>();
    for (let position = 0, next = 0; position < outcomes.length; position++) {
      if (outcomes[position]! & OUTCOME.threw) onRejected?.(position);
      if (outcomes[position]! & OUTCOME.hasWrites) applyWrites(writes, this.#state, onTouch);
      for (; timers[next]?.[0] === position; next++) {
        const [, write] = timers[next]!;
        if (write.kind === "fire") fired.set(position, this.#timers.get(write.name)!.args);
        this.#timers.apply(write);
      }
    }
    this.#keys.apply(batch.timeMs, batch.keys);
    return fired;
  }

  /** A rejected call has changed nothing, so its caller's node can run it again for the error. */
  #retry({ calls }: RanBatch, errors: Map<number, unknown>): (position: number) => void {
    let batch: Batch | undefined;
    return (position) => {
      batch ??= decodeEntry(calls) as Batch;
      const { threw, value } = tryCall(this.#program, this, batch, position);
      if (threw) errors.set(position, value);
    };
  }

  readonly #preserve = (object: object): void => {
    for (const frozen of this.#frozen) frozen.preserve(object);
  };

  #declare({ version, properties, shape }: Declaration, encoded: Uint8Array): void {
    if (version !== this.version || this.transfer) return;
    this.#effect = { entry: encoded };
    if (shape) this.#progress.shape = mergeShapes(this.shape, shape);
    this.#addProperties(properties);
    this.#findNewProperties();
  }

  #addProperties(properties: object): void {
    const known = new Set(this.declared);
    const added = Object.entries(properties).filter(([name]) => !known.has(name));
    if (added.length === 0) return;
    this.#revise();
    this.#progress.declared = [...known, ...added.map(([name]) => name)];
    const missing = added.filter(([name]) => !Object.hasOwn(this.#state, name));
    this.#progress.lastChange &&= `${this.#progress.lastChange}+`;
    this.#preserve(this.#state);
    for (const [name, value] of missing) setProperty(this.#state, name, value);
    adjustKeyCount(this.#state, missing.length);
    sizeOfState(this.#state).needsScan = true;
    if (missing.length === 0) return;
    for (const observer of this.#observers) observer.changed?.(this.index, []);
  }

  #applyTransfer(entry: TransferEntry, isCurrent: boolean): void {
    const before = this.transfer;
    const received = this.#receiver.apply(entry, isCurrent);
    // Replicas replay a log of calls from different snapshots, so those entries must not count.
    if (this.transfer !== before) this.#revise();
    if (received) this.#install(received, isCurrent);
  }

  #install({ install, values, keys }: Received, isCurrent: boolean): void {
    const { id, version, declared, shape, keepsState, isRestored, timeMs, epoch } = install;
    const progress = this.#progress;
    this.#effect = { install, previousVersion: this.version, wasConverted: this.isConverted };
    const [state, timers] = keepsState ? [this.#state, values[0]] : [values[0]!, values[1] ?? []];
    this.#state = state;
    if (timers) this.#timers = new Timers(this.#program, timers as ScheduledCall[]);
    if (isRestored) this.#keys = new StoredKeys(keys);
    for (const [caller, sequence] of install.sequences ?? [])
      progress.sequences.set(caller, Math.max(sequence, this.lastSequenceOf(caller)));
    if (isRestored || this.version > 0) progress.lastChange = install.lastChange ?? id;
    if (install.history !== undefined) progress.history = install.history;
    Object.assign(progress, { version, declared, shape }, isRestored && { isRestored });
    if (timeMs !== undefined) progress.timeMs = timeMs;
    if (epoch !== undefined) progress.epoch = epoch;
    if (isCurrent) this.#verification = undefined;
    else if (!keepsState) {
      // The extra 1 invalidates any checkpoint that was computed from the replaced state.
      progress.verified += this.#verification!.calls.length + 1;
      this.#verification = { calls: [], divergence: undefined };
    }
    this.#replaced(id);
  }

  #replaced(transferId?: string): void {
    this.#findNewProperties();
    for (const observer of this.#observers) {
      observer.replaced?.(transferId);
      observer.changed?.(this.index, []);
    }
  }

  #findNewProperties(): void {
    const { state, declared, version } = this;
    const program = this.#program;
    const isComparable = declared && version === program.version;
    this.#newProperties = isComparable ? undeclaredIn(program, state, declared) : undefined;
    this.#mustDeclare =
      !!this.#newProperties || (!!isComparable && !coversShape(this.shape, program.shape));
  }
}
