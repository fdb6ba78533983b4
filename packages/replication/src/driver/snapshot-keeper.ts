import { type Clock, FileSystemError } from "@quorate/runtime";
import type { Transport } from "@quorate/transport";
import type { LogPosition } from "../core/entry.ts";
import { ReplicationError } from "../replication-error.ts";
import type { SessionedStateMachine } from "../sessioned-state-machine.ts";
import type { Applier } from "./applier.ts";
import type { CoreInput } from "./consensus-core.ts";
import type { Counters } from "./counters.ts";
import type { LogStorage, StoredLog } from "./log-storage.ts";
import { pauseAfter, SnapshotSender } from "./snapshot-sender.ts";
import type { OpenSnapshot, SnapshotStore } from "./snapshot-store.ts";
import { type SnapshotOffer, SnapshotTransfer } from "./snapshot-transfer.ts";
import { Throttle } from "./throttle.ts";

/** When to take a snapshot, and how much of the log stays behind it. */
export interface SnapshotPolicy {
  readonly snapshotAfterBytes: number;
  /** Of the newest snapshot. */
  readonly snapshotAfterPercent?: number;
  readonly catchUpEntries: number;
  /** @default `snapshotAfterBytes` */
  readonly catchUpBytes?: number;
  /** @default no limit */
  readonly maxSnapshotBytesPerSecond?: number;
  readonly heartbeatMs: number;
}

/** Told what became of the snapshot that ends at `index`. */
export type SnapshotTold = (
  kind: "taken" | "failed" | "sent" | "received" | "damaged",
  index: number,
) => void;

/** So many times the bytes for catching up are kept while a follower that answers needs them. */
const LAGGING_FACTOR = 4;

/** Takes snapshots when the log has grown, restores them, and moves them between nodes. */
export class SnapshotKeeper {
  readonly #policy: SnapshotPolicy;
  readonly #storage: LogStorage<unknown, never, unknown>;
  readonly #machine: SessionedStateMachine;
  readonly #engine: CoreInput;
  readonly #applier: Applier;
  readonly #counters: Counters;
  readonly #clock: Clock;
  readonly #tell: SnapshotTold;
  readonly #transfer: SnapshotTransfer;
  readonly #sender: SnapshotSender;
  readonly #fail: (error: unknown) => void;
  readonly #underWay = new Set<Promise<void>>();
  /** The last restore: two at once would leave whichever is over last, and that may be the older one. */
  #lastRestore: Promise<void> = Promise.resolve();
  #taking = false;
  /** Snapshots that could not be written, since one was. */
  #failures = 0;
  #lastFailure = "";
  #notBeforeMs = 0;
  #stopped = false;

  constructor(
    policy: SnapshotPolicy,
    parts: {
      readonly storage: LogStorage<unknown, never, unknown>;
      readonly machine: SessionedStateMachine;
      readonly engine: CoreInput;
      readonly applier: Applier;
      readonly counters: Counters;
      readonly transport: Transport;
      readonly clock: Clock;
      readonly protocol: string;
      readonly tell: SnapshotTold;
      /** Whether this node may promise anything yet. */
      readonly takesPart: () => boolean;
    },
    /** Told of what must stop the node: a disk that fails, a state that cannot be restored. */
    fail: (error: unknown) => void,
  ) {
    this.#policy = policy;
    this.#storage = parts.storage;
    this.#machine = parts.machine;
    this.#engine = parts.engine;
    this.#applier = parts.applier;
    this.#counters = parts.counters;
    this.#clock = parts.clock;
    this.#fail = fail;
    this.#tell = parts.tell;
    const { transport, protocol, machine, applier, engine, clock } = parts;
    const store = parts.storage.snapshots;
    this.#transfer = new SnapshotTransfer({
      ...{ transport, protocol, store },
      throttle: new Throttle(clock, policy.maxSnapshotBytesPerSecond),
      taker: {
        wants: (leader, offer) => !this.#stopped && parts.takesPart() && this.#wants(leader, offer),
        take: (leader, offer) => this.#received(leader, offer),
      },
    });
    this.#sender = new SnapshotSender({
      ...{ transfer: this.#transfer, store, machine, applier, engine, clock },
      heartbeatMs: policy.heartbeatMs,
      sent: ({ index }, bytesBefore) => {
        this.#counters.snapshotsSent++;
        if (bytesBefore > 0) this.#counters.snapshotsResumed++;
        this.#tell("sent", index);
      },
      damaged: () => this.#replace(),
    });
  }

  /** Takes a snapshot if the log has grown enough, and none is being taken. To be called after entries are applied. */
  takeIfDue(): void {
    const removed = this.#storage.snapshots.reached(this.#applier.last.index);
    if (removed) this.#track(removed);
    const { snapshotAfterBytes, snapshotAfterPercent = 0 } = this.#policy;
    const share = (this.#storage.snapshots.newestBytes * snapshotAfterPercent) / 100;
    const isDue = this.#applier.bytesSinceSnapshot >= Math.max(snapshotAfterBytes, share);
    if (isDue && this.#clock.now() >= this.#notBeforeMs) this.#begin();
  }

  /** Takes a snapshot of everything applied so far, after any snapshot that is in progress. */
  async takeNow(): Promise<void> {
    while (this.#taking || this.#applier.isRestoring) await Promise.all(this.#underWay);
    if (this.#applier.last.index <= this.#engine.core.server.snapshot.index) return;
    this.#begin();
    while (this.#taking) await Promise.all(this.#underWay);
    if (this.#failures > 0) throw new ReplicationError("storage-failed", this.#lastFailure);
  }

  /** Gives the state machine what `prepareRestore` has found at a start, and closes that. */
  restoreFirst({ position, file }: OpenSnapshot): Promise<void> {
    this.#applier.restoreBegins();
    this.#lastRestore = file
      .giveTo((chunks) => this.#machine.restore(chunks, position))
      .then(() => this.#applier.restoreEnds());
    this.#underWay.add(this.#lastRestore);
    return this.#lastRestore;
  }

  /** Gives the state machine the snapshot that the core took over from a leader. */
  restore(position: LogPosition): void {
    this.#applier.restoreBegins();
    this.#lastRestore = this.#lastRestore.then(() => this.#restore(position));
    this.#track(this.#lastRestore);
    this.#track(this.#sender.logBeginsAfter(position.index));
  }

  /** What is lost on its way is tried again when the core asks again. */
  send(to: string): void {
    this.#track(this.#sender.send(to));
  }

  explain(): string[] {
    if (this.#failures === 0) return [];
    return [`no snapshot can be written, and the log grows until one can: ${this.#lastFailure}`];
  }

  /** Resolves when nothing is read or written any more. */
  async stop(): Promise<void> {
    this.#stopped = true;
    this.#sender.stop();
    await this.#transfer.stop();
    await Promise.allSettled(this.#underWay);
    await this.#sender.logBeginsAfter(Number.POSITIVE_INFINITY);
  }

  /**
   * The file on this node's disk has rotted. What it held is in memory still, so another is made: else
   * whoever needs it would wait for as long as this node leads.
   */
  #replace(): void {
    this.#tell("damaged", this.#engine.core.server.snapshot.index);
    this.#begin();
  }

  #begin(): void {
    if (this.#taking || this.#applier.isRestoring || this.#stopped) return;
    this.#taking = true;
    this.#track(this.#take().finally(() => (this.#taking = false)));
  }

  /**
   * A machine that keeps its state itself has only to have it on disk: of it, a snapshot is the place
   * that it has noted, and a whole one is written when a follower needs it.
   */
  async #take(): Promise<void> {
    const { bytesSinceSnapshot } = this.#applier;
    this.#applier.snapshotBegins();
    const { durable } = this.#machine.machine;
    const position = durable ? this.#machine.position : this.#applier.last;
    if (!position) return; // it holds nothing yet
    if (durable) await durable.flush();
    const chunks = durable ? nothing() : this.#machine.snapshot();
    try {
      const members = this.#engine.core.membersAt?.(position.index);
      await this.#storage.snapshots.save(position, chunks, members);
    } catch (error) {
      if (!(error instanceof FileSystemError)) throw error;
      this.#applier.snapshotFailed(bytesSinceSnapshot);
      return this.#postpone(error);
    }
    this.#failures = 0;
    // A snapshot from a leader may have overtaken this one.
    if (this.#stopped || position.index <= this.#engine.core.server.snapshot.index) return;
    const { snapshotAfterBytes, catchUpEntries, catchUpBytes = snapshotAfterBytes } = this.#policy;
    const bytes = { idle: catchUpBytes, lagging: LAGGING_FACTOR * catchUpBytes };
    const base = this.#engine.core.compact(position, catchUpEntries, bytes);
    await this.#storage.compact(base);
    await this.#sender.logBeginsAfter(base.index);
    this.#counters.snapshotsTaken++;
    this.#tell("taken", position.index);
  }

  /** The log has all that the snapshot would have had, so the node goes on, and tries again later. */
  #postpone(error: FileSystemError): void {
    this.#failures++;
    this.#lastFailure = error.message;
    const pauseMs = pauseAfter(this.#failures + 1, this.#policy.heartbeatMs);
    this.#notBeforeMs = this.#clock.now() + pauseMs;
    this.#tell("failed", this.#applier.last.index);
  }

  /** A leader that offers what is here already has not heard so: its last answer was lost. */
  #wants(leader: string, { term, last }: SnapshotOffer): boolean {
    if (this.#engine.core.wantsSnapshot(term, last)) return true;
    this.#engine.input((core) => core.snapshotDeclined?.(leader, term, last));
    return false;
  }

  #received(leader: string, { term, last, members }: SnapshotOffer): void {
    this.#counters.snapshotsReceived++;
    this.#tell("received", last.index);
    // It may have been elected anew meanwhile, and has what it sent all the same.
    const { server } = this.#engine.core;
    const heardIn = server.leader === leader ? server.term : term;
    this.#engine.input((core) => core.snapshotReceived(leader, heardIn, last, members));
  }

  async #restore(position: LogPosition): Promise<void> {
    // The one before has found this one, or a later one, on the disk already.
    if (position.index <= this.#applier.last.index) return this.#applier.restoreEnds();
    const snapshot = await this.#storage.snapshots.open();
    if (!snapshot || snapshot.position.index < position.index) {
      throw new ReplicationError("damaged", `the snapshot of ${position.index} is not on the disk`);
    }
    await snapshot.file.giveTo((chunks) => this.#applier.restore(snapshot.position, chunks));
  }

  #track(work: Promise<void>): void {
    const done = work.catch((error: unknown) => {
      if (!this.#stopped) this.#fail(error);
    });
    this.#underWay.add(done);
    void done.then(() => this.#underWay.delete(done));
  }
}

async function* nothing(): AsyncGenerator<Uint8Array> {}

/**
 * The newest snapshot, verified and open, if a state machine lacks what that has at a start; undefined when the
 * machine holds as much by itself.
 *
 * @throws {ReplicationError} `damaged`.
 */
export async function prepareRestore(
  store: SnapshotStore,
  machine: SessionedStateMachine,
  log: StoredLog | undefined,
): Promise<OpenSnapshot | undefined> {
  const snapshot = await store.open();
  if (!snapshot) return undefined;
  const { position, file } = snapshot;
  const held = machine.position?.index ?? 0;
  const isBehind = held < position.index;
  if (isBehind && (!machine.machine.durable || file.summary.bodyBytes > 0)) {
    try {
      await file.verify();
    } catch (error) {
      await snapshot.close();
      throw error;
    }
    return snapshot;
  }
  await snapshot.close();
  // A place without a state: nothing is lacking if the machine has all commands up to there.
  if (!isBehind || (log && hasNoCommands(log, held, position.index))) return undefined;
  const reason = `the state machine's own state ends at ${held}, and the log begins later`;
  throw new ReplicationError("damaged", reason);
}

/** Whether the log has all entries after `after` and up to `upTo`, and none of them is a command. */
function hasNoCommands(log: StoredLog, after: number, upTo: number): boolean {
  if (log.base.index > after || log.lastIndex < upTo) return false;
  return log.slice(after + 1, upTo).every(({ kind }) => kind !== "command");
}
