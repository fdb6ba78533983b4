/**
 * The state machine behind `replicate()`.
 *
 * Every replica runs every call and hashes the changes that it makes. Checkpoints in the log carry
 * those digests, and a replica that computed another digest is out of sync: it stops serving until
 * another replica's state replaces its own. Only the first checkpoint of a range of calls counts,
 * so its author is always in sync and can be the source of that transfer.
 *
 * A call is foreign if its version differs from that of this node's code, which may therefore run
 * it differently. It is deferred until a checkpoint can confirm its effect, so that the state stays
 * intact if none follows.
 *
 * User code never affects the bookkeeping in `Progress`, which is therefore the same on all
 * replicas.
 */
import type { Committed, StateMachine } from "../state-machine.ts";
import { AppliedBatch } from "./action-history.ts";
import { copyState, type Program } from "./definition.ts";
import type { Divergence } from "./divergence.ts";
import {
  type Batch,
  type Call,
  type Checkpoint,
  CODE_NOTICE,
  decodeEntry,
  type Install,
  isTimerCall,
  type TransferEntry,
} from "./entry.ts";
import { copyCall } from "./pending-calls.ts";
import type { CallResult } from "./run-action.ts";
import { type BatchScope, runCall, timerOf } from "./run-call.ts";
import { decodeImage, encodeImage, type StateImage } from "./state-image.ts";
import { isSameEffect } from "./state/effect.ts";
import { encodeState } from "./state/state-codec.ts";
import { UNCHANGED } from "./state/transaction.ts";
import { FrozenState } from "./state/frozen-state.ts";
import { TIMER_COMMANDS } from "./timer-control.ts";
import { type ScheduledCall, Timers } from "./timers.ts";
import type { TopicEvent } from "./topics/emitted-events.ts";
import { TransferDecoder } from "./transfer-decoder.ts";

/** A transfer in progress. Batches are skipped until it is installed or aborted. */
export interface Transfer {
  readonly id: string;
  /** Whether it has been installed, and only holds batches back for a migration. */
  readonly isHeld: boolean;
  /** Same as in the `begin` entry. */
  readonly pauseMs?: number;
  parts: number;
  /** The parts received so far, by frame. */
  readonly frames: Uint8Array[][];
}

interface Progress {
  /** The log index of the last entry. */
  index: number;
  /** The version of the state; 0 until the first state is installed. */
  version: number;
  timeMs: number;
  /** The last applied sequence number of each caller, least recently active first. */
  readonly sequences: Map<string, number>;
  /** The number of calls that checkpoints or an installed state have covered. */
  verified: number;
  transfer: Transfer | undefined;
  isRestored?: boolean;
  /**
   * The sum of `sequences`, as long as only timers have run. A boolean would not do: an earlier
   * release copies unknown fields into its snapshots unchanged, even after it has applied other
   * calls. The sum then no longer matches, which `isUsed` detects.
   */
  timerSequences?: number;
}

/** The relation of this replica's state to that of the others. */
interface Verification {
  /** The calls after `verified`. `isForeign`: the call was made by code of another version. */
  readonly calls: {
    action: string;
    index: number;
    /** Hash of the call's changes. */
    digest: number;
    /**
     * A second hash, which ignores the order of the writes. A call is confirmed if either hash
     * matches. Absent in the snapshots of earlier releases.
     */
    effect?: number;
    isForeign: boolean;
  }[];
  divergence: Divergence | undefined;
}

/** A batch that counts as applied, with the values that its calls run with. */
interface AcceptedBatch {
  readonly batch: Batch;
  readonly index: number;
  readonly timeMs: number;
}

/** A replica as it was at one moment. It remains valid until `release` is called. */
export interface FrozenReplica {
  readonly state: object;
  readonly frozen: FrozenState;
  readonly timers: readonly ScheduledCall[];
  readonly version: number;
  readonly release: () => void;
}

/** Receives a replica's events. Its methods are called during `apply` and must not throw. */
export interface ReplicaObserver {
  /** The ID in this node's own batches. */
  readonly caller: string;
  /** Called before the calls of an own batch run. */
  applying(sequence: number): void;
  /** Called before the calls of any other batch run. */
  applyingOther?(caller: string, sequence: number): void;
  /** Whether `applied` is called for the batches of this caller. */
  wantsResultsOf(caller: string): boolean;
  /** Called when a batch was applied while the replica was in sync. */
  applied(batch: Batch, results: readonly CallResult[]): void;
  /** Whether `ran` is called. */
  wantsActions(): boolean;
  /** Called with the actions of a batch that did not throw, while the replica is in sync. */
  ran(batch: AppliedBatch): void;
  /** Called with the events of a batch, if it has any, while the replica is in sync. */
  emitted?(events: readonly TopicEvent[]): void;
  /** Called with the actions that changed the state, or with none if the state was replaced. */
  changed(index: number, actions: readonly string[]): void;
  diverged(divergence: Divergence): void;
  /** Called for a `CODE_NOTICE`, and for a snapshot, which may cover one. */
  codeMayDiffer(): void;
  /** Called when a transfer has replaced the state, or without an ID when a snapshot has. */
  replaced(transferId?: string): void;
  /** Called if the cluster's first state differs from this node's `state` option. */
  initialStateIgnored(): void;
  /** Called after each run of entries, and after a restore. */
  advanced(): void;
}

/**
 * Number of callers (clients, or runs of nodes) whose last sequence number is retained. A retry can
 * be applied twice only if this many others have made calls in between.
 */
const MAX_CALLERS = 10_000;
const MAX_CHECKPOINT_CALLS = 10_000;
const NO_RESULT = new Uint8Array(0);

export class Replica implements StateMachine {
  readonly concurrentSnapshots = true;
  readonly borrowsCommands = true;
  /** Size of the last snapshot that this replica wrote. */
  snapshotBytes = 0;
  /** The log index of the last snapshot that this replica restored. */
  restoredIndex = 0;
  /** Called before each entry is applied. It must copy the command to retain it. */
  onEntry: ((entry: Committed) => void) | undefined;
  readonly #program: Program;
  readonly #observer: ReplicaObserver;
  #state: object = {};
  #timers: Timers;
  /** The states that snapshots and backups are reading. */
  readonly #frozen = new Set<FrozenState>();
  #progress: Progress = {
    index: 0,
    version: 0,
    timeMs: 0,
    sequences: new Map(),
    verified: 0,
    transfer: undefined,
  };
  #incoming = new TransferDecoder();
  #verification: Verification = { calls: [], divergence: undefined };
  /** Whether any unverified call is foreign. */
  #hasForeignCalls = false;
  /** Foreign batches that follow the unverified calls, and have not run. */
  #deferred: AcceptedBatch[] = [];
  /** Unverified foreign calls whose action threw here, or does not exist. */
  readonly #failedCalls = new WeakSet<object>();
  #lostCall: { readonly action: string; readonly index: number } | undefined;
  /** The callbacks of `whenVerified`, ascending by `calls`: the value of `verified` they await. */
  readonly #waiting: { readonly calls: number; readonly done: (isTrue: boolean) => void }[] = [];

  constructor(program: Program, observer: ReplicaObserver) {
    this.#program = program;
    this.#observer = observer;
    this.#timers = new Timers(program);
  }

  get timers(): Timers {
    return this.#timers;
  }

  get state(): object {
    return this.#state;
  }

  get index(): number {
    return this.#progress.index;
  }

  get version(): number {
    return this.#progress.version;
  }

  /** The value of `this.now` in the latest call. */
  get timeMs(): number {
    return this.#progress.timeMs;
  }

  get transfer(): Readonly<Transfer> | undefined {
    return this.#progress.transfer;
  }

  /** A snapshot would copy the transfer's parts in one step, and be outdated at its installation. */
  get postponesSnapshot(): boolean {
    return (this.#progress.transfer?.frames.length ?? 0) > 1;
  }

  get divergence(): Divergence | undefined {
    return this.#verification.divergence;
  }

  /**
   * Whether this state may serve as the reference for others. The effects of calls that were made
   * by another version of the code count only once a checkpoint has confirmed them.
   */
  get isTrusted(): boolean {
    return this.#isIntact && this.#deferred.length === 0;
  }

  /** The log index up to which this replica has had a trusted state. */
  get intactIndex(): number {
    const doubted = [
      this.divergence,
      this.#verification.calls.find((call) => call.isForeign),
      this.#deferred[0],
    ];
    return Math.min(this.index, ...doubted.flatMap((call) => (call ? call.index - 1 : [])));
  }

  /** The first foreign call that failed here, although it changed the state when it first ran. */
  get lostCall(): { readonly action: string; readonly index: number } | undefined {
    return this.#lostCall;
  }

  /** The nodes that proposed the deferred batches, if `state` is still the one at `intactIndex`. */
  get deferredCallers(): string[] | undefined {
    if (!this.#isIntact) return undefined;
    return [...new Set(this.#deferred.map(({ batch }) => batch.via ?? batch.caller))];
  }

  /** Whether the state would be trusted without the batches that were deferred up to `index`. */
  isTrustedWithout(index: number): boolean {
    return this.#isIntact && this.#deferred.every((deferred) => deferred.index <= index);
  }

  /** Whether a state is installed, has not diverged, and reflects no unverified foreign call. */
  get #isIntact(): boolean {
    return this.version > 0 && !this.divergence && !this.#hasForeignCalls;
  }

  /** Whether a call other than a timer's has been applied, or a backup restored. */
  get isUsed(): boolean {
    const { sequences, timerSequences, isRestored = false } = this.#progress;
    if (isRestored || sequences.size === 0) return isRestored;
    return timerSequences === undefined || timerSequences !== sumOf(sequences);
  }

  /** The log index of the first call that has run and is unverified, or Infinity. */
  get unverifiedIndex(): number {
    return this.#verification.calls[0]?.index ?? Infinity;
  }

  /**
   * Calls `done` with true once checkpoints have confirmed every call that has run so far, or with
   * false once they no longer can. It runs during `apply`, and must not throw.
   */
  whenVerified(done: (isTrue: boolean) => void): void {
    const { length } = this.#verification.calls;
    if (this.divergence || length === 0) done(!this.divergence);
    else this.#waiting.push({ calls: this.#progress.verified + length, done });
  }

  #endWaits(isTrue: boolean, upToCalls: number = Infinity): void {
    const count = this.#waiting.findLastIndex(({ calls }) => calls <= upToCalls) + 1;
    for (const { done } of this.#waiting.splice(0, count)) done(isTrue);
  }

  get unverifiedCalls(): number {
    const deferred = this.#deferred.reduce((sum, { batch }) => sum + batch.calls.length, 0);
    return this.#verification.calls.length + deferred;
  }

  lastSequenceOf(caller: string): number {
    return this.#progress.sequences.get(caller) ?? 0;
  }

  checkpoint(upToIndex: number = Infinity): Checkpoint {
    const calls = this.#verification.calls
      .slice(0, MAX_CHECKPOINT_CALLS)
      .filter(({ index }) => index <= upToIndex);
    const digests = calls.map((call) => call.digest);
    const effects = calls.map((call) => call.effect);
    return { kind: "checkpoint", from: this.#progress.verified, digests, effects };
  }

  /** Runs this node's calls on a copy of the state. */
  preview(
    sequence: number,
    calls: readonly Call[],
  ): { state: object; timers: ScheduledCall[]; results: CallResult[]; changedBy: string[] } {
    const program = this.#program;
    const state = copyState(this.#state, "the state");
    const timers = new Timers(program, this.#timers.all());
    const seed = `${this.#observer.caller}/${sequence}`;
    const scope = {
      program,
      state,
      timers,
      timeMs: this.timeMs,
      seed,
      wantsResults: true,
    };
    const changedBy: string[] = [];
    // An action may change its arguments, and the calls may have to run again.
    const results = (copyState(calls, "the calls") as Call[]).map((call, position) => {
      const result = runCall(scope, call, position);
      if (result.digest !== UNCHANGED) changedBy.push(call[0]);
      return result;
    });
    return { state, timers: timers.all(), results, changedBy };
  }

  freeze(): FrozenReplica {
    const frozen = new FrozenState();
    this.#frozen.add(frozen);
    const release = (): void => void this.#frozen.delete(frozen);
    return {
      state: this.#state,
      frozen,
      timers: this.#timers.all(),
      version: this.version,
      release,
    };
  }

  /** Runs deferred batches with this node's code, until `calls` unverified calls have run. */
  runDeferred(calls: number = Infinity): void {
    while (this.#deferred.length > 0 && this.#verification.calls.length < calls) {
      this.#run(this.#deferred.shift()!, true);
    }
  }

  apply(entries: readonly Committed[]): Uint8Array[] {
    for (const committed of entries) {
      const { index, command } = committed;
      this.onEntry?.(committed);
      this.#progress.index = index;
      const entry = decodeEntry(command);
      if (entry.kind === "batch") this.#applyBatch(entry, index, command);
      else if (entry.kind === "checkpoint") this.#verify(entry);
      else this.#applyTransfer(entry);
    }
    this.#observer.advanced();
    return entries.map(() => NO_RESULT);
  }

  snapshot(): AsyncIterable<Uint8Array> {
    this.runDeferred();
    const contents = this.freeze();
    const header = [this.#progress, this.#verification];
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
    } finally {
      release();
    }
  }

  async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    this.load(await decodeImage("snapshot", chunks));
  }

  /** Replaces everything with the contents of a snapshot. */
  load({ header, state, timers }: StateImage): void {
    const [progress, verification] = header as [Progress, Verification];
    this.#state = state;
    this.#timers = new Timers(this.#program, timers);
    this.#progress = progress;
    this.#incoming = new TransferDecoder();
    this.#deferred = [];
    this.#lostCall = undefined;
    this.#setVerification(verification);
    this.restoredIndex = progress.index;
    this.#endWaits(false);
    this.#observer.codeMayDiffer();
    this.#observer.replaced();
    this.#observer.changed(progress.index, []);
    this.#observer.advanced();
  }

  #applyBatch(batch: Batch, index: number, command: Uint8Array): void {
    const progress = this.#progress;
    const { caller, sequence, version } = batch;
    if (progress.transfer || version !== progress.version) return;
    if (sequence <= this.lastSequenceOf(caller)) return;
    const isUnused = !this.isUsed && batch.calls.length > 0 && batch.calls.every(isTimerCall);
    progress.sequences.delete(caller);
    progress.sequences.set(caller, sequence);
    if (progress.sequences.size > MAX_CALLERS) {
      progress.sequences.delete(progress.sequences.keys().next().value!);
    }
    if (isUnused) progress.timerSequences = sumOf(progress.sequences);
    else if (progress.timerSequences) delete progress.timerSequences;
    progress.timeMs = Math.max(progress.timeMs, batch.timeMs);

    const accepted = { batch, index, timeMs: progress.timeMs };
    const isForeign = version !== this.#program.version;
    if (!isForeign) this.#run(accepted, false, command);
    else if (batch.calls.length > 0) this.#deferred.push(accepted);
  }

  /** @param command The batch's log entry, if its actions belong in the history. */
  #run({ batch, index, timeMs }: AcceptedBatch, isForeign: boolean, command?: Uint8Array): void {
    const { caller, sequence } = batch;
    const observer = this.#observer;
    if (caller === observer.caller) observer.applying(sequence);
    else observer.applyingOther?.(caller, sequence);
    this.#hasForeignCalls ||= isForeign;
    const scope: BatchScope = {
      program: this.#program,
      state: this.#state,
      timers: this.#timers,
      timeMs,
      seed: `${caller}/${sequence}`,
      memberWithoutTimers: batch.memberWithoutTimers,
      wantsResults: !isForeign && observer.wantsResultsOf(caller),
      onTouch: this.#frozen.size > 0 ? this.#preserve : undefined,
    };
    const ran = command && observer.wantsActions() ? new AppliedBatch(index, command) : undefined;
    const changedBy: string[] = [];
    let events: TopicEvent[] | undefined;
    const results = batch.calls.map((given, position) => {
      const [name, , timer] = given;
      const isAction = this.#program.actions.has(name);
      const isKnown = isAction || TIMER_COMMANDS.has(name);
      if (!isKnown) this.#diverge({ kind: "unknown-action", action: name, index });
      const timerArgs = ran && timerOf(scope, given)?.args;
      // The action may change its arguments.
      const copy = timerArgs && copyCall(name, timerArgs);
      const result = runCall(scope, given, position);
      const { digest, effect } = result;
      const call = { action: name, index, digest, effect, isForeign };
      this.#verification.calls.push(call);
      if (isForeign && (result.threw || !isKnown)) this.#failedCalls.add(call);
      const hasChanged = digest !== UNCHANGED;
      if (hasChanged) changedBy.push(name);
      if (result.events)
        for (const event of result.events) (events ??= []).push({ index, ...event });
      const hasRun = isAction && (timer === undefined || copy !== undefined);
      if (hasRun && !result.isRolledBack)
        ran?.add({ position, hasChanged, timerArgs: copy?.call[1] }, copy?.bytes ?? 0);
      return result;
    });
    if (this.divergence) return;
    if (scope.wantsResults) observer.applied(batch, results);
    if (ran && !ran.isEmpty) observer.ran(ran);
    if (events && !isForeign) observer.emitted?.(events);
    if (changedBy.length > 0) observer.changed(index, changedBy);
  }

  readonly #preserve = (object: object): void => {
    for (const frozen of this.#frozen) frozen.preserve(object);
  };

  #verify({ from, digests, effects }: Checkpoint): void {
    if (from === CODE_NOTICE.from) this.#observer.codeMayDiffer();
    // Ignores all but the first checkpoint of a range, and those of a replaced state.
    if (from !== this.#progress.verified) return;
    this.runDeferred(digests.length);
    this.#progress.verified += digests.length;
    const calls = this.#verification.calls.splice(0, digests.length);
    this.#setVerification(this.#verification);
    const wrong = calls.filter(
      (call, at) => call.digest !== digests[at] && !isSameEffect(call.effect, effects?.[at]),
    );
    const [first] = wrong;
    this.#endWaits(true, from + (first ? calls.indexOf(first) : calls.length));
    if (!first) return;
    this.#lostCall ??= wrong.find((call) => this.#failedCalls.has(call));
    this.#diverge({
      kind: "different-result",
      action: first.action,
      index: first.index,
      isForeign: first.isForeign,
    });
  }

  #setVerification(verification: Verification): void {
    this.#verification = verification;
    this.#hasForeignCalls = verification.calls.some((call) => call.isForeign);
  }

  #diverge(divergence: Divergence): void {
    if (this.divergence) return;
    this.#verification.divergence = divergence;
    this.#endWaits(false);
    this.#observer.diverged(divergence);
  }

  #applyTransfer(entry: TransferEntry): void {
    const progress = this.#progress;
    const { transfer } = progress;
    if (entry.kind === "begin") {
      if (entry.replaces !== transfer?.id) return;
      const { id, pauseMs } = entry;
      progress.transfer = {
        id,
        isHeld: false,
        parts: 0,
        frames: [],
        ...(pauseMs !== undefined && { pauseMs }),
      };
    } else if (entry.id !== transfer?.id) {
      return;
    } else if (entry.kind === "abort") {
      progress.transfer = undefined;
      this.#incoming = new TransferDecoder();
    } else if (entry.kind === "part") {
      if (transfer.isHeld || entry.part !== transfer.parts) return;
      transfer.parts++;
      (transfer.frames[entry.frame] ??= []).push(entry.bytes);
      this.#incoming.advance(transfer.frames, entry.frame);
    } else if (!transfer.isHeld && entry.parts === transfer.parts) {
      if (entry.keepsState) this.#renumber(transfer, entry);
      else this.#install(transfer, entry);
      this.#incoming = new TransferDecoder();
      const held = { id: entry.id, isHeld: true, parts: 0, frames: [] };
      progress.transfer = entry.hold ? held : undefined;
    }
  }

  /**
   * Installs a transfer with `keepsState`, which changes only the version and possibly the timers.
   * Every call has been verified by then. A replica that is out of sync remains so.
   */
  #renumber({ frames }: Transfer, { id, version, timersFrom }: Install): void {
    const [timers] = this.#incoming.finish(frames, timersFrom === undefined ? 0 : 1);
    if (timers) this.#timers = new Timers(this.#program, timers as ScheduledCall[]);
    this.#progress.version = version;
    this.#observer.replaced(id);
    this.#observer.changed(this.index, []);
  }

  #install(
    { frames }: Transfer,
    { id, version, isRestored, changedBy = [], timeMs, timersFrom }: Install,
  ): void {
    const [state, timers = []] = this.#incoming.finish(frames, timersFrom === undefined ? 1 : 2);
    this.#state = state!;
    this.#timers = new Timers(this.#program, timers as ScheduledCall[]);
    if (this.version === 0 && version === this.#program.version) {
      const own = Buffer.concat([...encodeState(this.#program.state)]);
      if (!own.equals(Buffer.concat(frames.slice(0, timersFrom).flat())))
        this.#observer.initialStateIgnored();
    }
    if (isRestored) this.#progress.isRestored = true;
    if (timeMs !== undefined) this.#progress.timeMs = timeMs;
    this.#progress.version = version;
    this.#endWaits(false);
    // The extra 1 invalidates any checkpoint that was computed from the replaced state.
    this.#progress.verified += this.unverifiedCalls + 1;
    this.#deferred = [];
    this.#lostCall = undefined;
    this.#setVerification({ calls: [], divergence: undefined });
    this.#observer.replaced(id);
    this.#observer.changed(this.index, changedBy);
  }
}

function sumOf(sequences: Progress["sequences"]): number {
  return [...sequences.values()].reduce((sum, sequence) => sum + sequence, 0);
}

/** Returns the log index and the version of the state in a snapshot. */
export function progressOf({ header }: StateImage): Pick<Progress, "index" | "version"> {
  return (header as [Progress])[0];
}
