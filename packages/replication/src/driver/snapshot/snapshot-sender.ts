import { backoffBoundMs } from "@quorate/runtime/internal";
import { type Clock, pause } from "@quorate/runtime";
import type { LogPosition } from "../../core/entry.ts";
import { ReplicationError } from "../../replication-error.ts";
import type { SessionedStateMachine } from "../../sessioned-state-machine.ts";
import type { Applier } from "../write/applier.ts";
import type { CoreInput } from "../consensus-core.ts";
import type { OpenSnapshot, SnapshotStore } from "./snapshot-store.ts";
import type { SnapshotTransfer } from "./snapshot-transfer.ts";

/** Maximum backoff after a snapshot could not be written, sent or stored. */
const MAX_PAUSE_MS = 5_000;

/** Backoff after consecutive failures: none after the first, then `firstMs`, doubling each time. */
export function pauseAfter(failures: number, firstMs: number): number {
  return failures <= 1 ? 0 : backoffBoundMs(firstMs, failures - 2, MAX_PAUSE_MS);
}

interface SenderParts {
  readonly transfer: SnapshotTransfer;
  readonly store: SnapshotStore;
  readonly machine: SessionedStateMachine;
  readonly applier: Applier;
  readonly engine: CoreInput;
  readonly clock: Clock;
  readonly heartbeatMs: number;
  /** Called before a transfer of the snapshot up to `index`. */
  readonly begun?: (to: string, index: number) => void;
  /** Called after a transfer. The receiver already had `bytesBefore` from an earlier attempt. */
  readonly sent: (upTo: LogPosition, bytesBefore: number) => void;
  /** Called if the local snapshot file is corrupt. */
  readonly damaged: () => void;
}

/**
 * Sends snapshots to followers, at most one to each at a time. A transfer continues if this node
 * steps down and is elected again. Failed transfers back off exponentially.
 */
export class SnapshotSender {
  #lastFile: OpenSnapshot["file"] | undefined;
  readonly #parts: SenderParts;
  /** Followers with a transfer or a backoff in progress. */
  readonly #busy = new Set<string>();
  /**
   * Snapshots of failed transfers. A retry resumes the same snapshot, even if a newer one exists.
   */
  readonly #unfinished = new Map<string, OpenSnapshot>();
  readonly #failures = new Map<string, number>();
  /** Followers whose last snapshot arrived after the entries that follow it were compacted. */
  readonly #outpaced = new Set<string>();
  readonly #stopped = new AbortController();
  /** The log holds the entries after this index. */
  #logBase = 0;
  /** Set while the `snapshot()` of a durable machine keeps failing. */
  #machineFailure: string | undefined;

  constructor(parts: SenderParts) {
    this.#parts = parts;
  }

  /** The size of the snapshot whose transfer began last. */
  get lastBytes(): number {
    return this.#lastFile?.summary.bodyBytes ?? 0;
  }

  /** Sends a snapshot and reports the result to the core, even if the leader has changed. */
  async send(to: string): Promise<void> {
    if (this.#busy.has(to)) return;
    this.#busy.add(to);
    const arrived = await this.#transmit(to).catch((error: unknown) => this.#failed(to, error));
    this.#busy.delete(to);
    if (arrived) this.#failures.delete(to);
    const { engine } = this.#parts;
    engine.input((core) => core.snapshotSent(to, arrived?.index ?? 0, arrived !== undefined));
  }

  /** Closes unfinished snapshots older than `base`, because the log can no longer continue them. */
  async logBeginsAfter(base: number): Promise<void> {
    this.#logBase = base;
    const idle = [...this.#unfinished.keys()].filter((to) => !this.#busy.has(to));
    await Promise.all(idle.map((to) => this.#closeUnfinished(to, base)));
  }

  explain(): string[] {
    const { id, leader } = this.#parts.engine.core.server;
    if (leader !== id) return [];
    if (this.#machineFailure !== undefined) {
      return [`no snapshot can be sent to a follower: ${this.#machineFailure}`];
    }
    return [...this.#outpaced]
      .filter((to) => this.#busy.has(to))
      .map(
        (to) =>
          `${to} is being sent another snapshot, because the log was compacted during its last ` +
          "one. If this repeats, raise catchUpBytes",
      );
  }

  /** Ends all backoff delays immediately. */
  stop(): void {
    this.#stopped.abort();
  }

  async #transmit(to: string): Promise<LogPosition> {
    const { transfer, engine, sent } = this.#parts;
    const { term } = engine.core.server;
    await this.#closeUnfinished(to, this.#logBase);
    const snapshot = this.#unfinished.get(to) ?? (await this.#open());
    this.#machineFailure = undefined;
    this.#unfinished.set(to, snapshot);
    const { position } = snapshot;
    this.#lastFile = snapshot.file;
    engine.input((core) => core.snapshotBegun?.(to, position.index));
    // Opening takes time. An offer in a later term would claim to be from that term's leader.
    if (engine.core.server.term !== term)
      throw new ReplicationError("unavailable", "the term ended");
    this.#parts.begun?.(to, position.index);
    const bytesBefore = await transfer.send(to, term, snapshot);
    await this.#closeUnfinished(to);
    if (position.index < this.#logBase) this.#outpaced.add(to);
    else this.#outpaced.delete(to);
    sent(position, bytesBefore);
    return position;
  }

  /** Closes the snapshot that was being sent to `to`, if it is older than `base`. */
  async #closeUnfinished(to: string, base: number = Number.POSITIVE_INFINITY): Promise<void> {
    const snapshot = this.#unfinished.get(to);
    if (!snapshot || snapshot.position.index >= base) return;
    this.#unfinished.delete(to);
    await snapshot.close();
  }

  /**
   * Opens the snapshot to send. The stored snapshot of a durable machine holds only a position, so
   * the full state is first written to a temporary file. A slow follower therefore never extends
   * the applier's pause.
   */
  async #open(): Promise<OpenSnapshot> {
    const { store, machine, applier, engine } = this.#parts;
    while (applier.pause) await applier.pause;
    const isWhole = !machine.machine.durable || applier.isRestoring;
    const { last } = applier;
    const members = engine.core.membersAt?.(last.index);
    const snapshot = isWhole
      ? await store.open()
      : await applier.snapshot((chunks) => store.openAside(last, chunks, members));
    if (snapshot) return snapshot;
    throw new ReplicationError("damaged", "the log was compacted, but its snapshot is missing");
  }

  async #failed(to: string, error: unknown): Promise<undefined> {
    const { heartbeatMs, damaged, clock } = this.#parts;
    if (error instanceof ReplicationError && error.code === "damaged") {
      await this.#closeUnfinished(to).catch(() => {});
      damaged();
    }
    if (error instanceof ReplicationError && error.code === "state-machine-failed") {
      this.#machineFailure = error.message;
    }
    const failures = (this.#failures.get(to) ?? 0) + 1;
    this.#failures.set(to, failures);
    await pause(clock, pauseAfter(failures, heartbeatMs), [this.#stopped.signal]);
  }
}
