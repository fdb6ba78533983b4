import { type Clock, pause } from "@quorate/runtime";
import type { ReplicatedLog } from "../../replicated-log.ts";
import { ReplicationError } from "../../replication-error.ts";
import {
  encodeEntry,
  type Entry,
  type InstallEffects,
  SMALL_ENTRY_BYTES,
} from "../entries/entry.ts";
import type { StoredKey } from "../keys/stored-keys.ts";
import type { Peers } from "../readiness/peers.ts";
import type { Readiness } from "../readiness/readiness.ts";
import type { Replica } from "../replica/replica.ts";
import type { Transfer } from "../replica/transfer-receiver.ts";
import { encodeInSlices } from "../state/in-slices.ts";
import type { ScheduledCall } from "../timers/timers.ts";

/** The state that a transfer installs on all replicas. */
export interface StateToSend extends Omit<InstallEffects, "history"> {
  readonly storeId?: string | undefined;
  readonly state: object;
  readonly timers: readonly ScheduledCall[];
  /** Sent only with `isRestored`. Otherwise, replicas keep their own. */
  readonly keys?: readonly StoredKey[] | undefined;
  /** With `keepsState`, whether the timers are unchanged too. */
  readonly keepsTimers?: boolean;
}

export type TransferOutcome = "installed" | "not-installed" | "unknown";

interface Parts {
  readonly caller: string;
  readonly log: ReplicatedLog<Replica>;
  readonly readiness: Readiness;
  readonly peers: Peers;
  /** Whether an installation records its time, for the history. */
  readonly keepsHistory: boolean;
  readonly clock: Clock;
}

type Choose = () => StateToSend | undefined | Promise<StateToSend | undefined>;

/** A state in the form in which it is sent. */
interface EncodedState extends InstallEffects {
  readonly parts: { readonly frame: number; readonly bytes: Uint8Array }[];
  readonly timersFrom?: number;
  readonly hasKeys?: true;
}

interface Sending {
  readonly id: string;
  isInstalled: boolean;
  /** Whether the replica has restored a snapshot, which may hide the installation. */
  hasSkippedEntries: boolean;
}

/** Maximum bytes of state in one log entry. `log.maxCommandBytes` must leave room for this. */
export const PART_BYTES: number = 256 * 1024;
/** Maximum wait for the local replica to apply an entry. */
const APPLY_TIMEOUT_MS = 5_000;
const MAX_ABORT_ATTEMPTS = 3;
/** A transfer that adds no part for this long is aborted. */
const STALLED_TRANSFER_MS = 10_000;
const KEEP_ALIVE_MS = STALLED_TRANSFER_MS / 4;
const RETRY_MS = 50;
/** Parts are proposed in rounds. Each has as many as should take this long, within the limits. */
const ROUND = { durationMs: 1_000, maxGrowth: 4, maxParts: 32 };

/**
 * Replaces the state of all replicas through the log, one transfer at a time. A transfer is a
 * `begin` entry, numbered `part` entries, and an `install` or `abort` entry. Replicas skip
 * rounds while it is open, so any member aborts a transfer that has stalled.
 */
export class StateSender {
  readonly #parts: Parts;
  readonly #replica: Replica;
  #sending: Sending | undefined;
  #transfers = 0;
  #isClosed = false;
  #lastProgress = { step: "", sinceMs: 0 };
  #lastBegin = { id: "", atMs: 0 };

  constructor(parts: Parts) {
    this.#parts = parts;
    this.#replica = parts.log.machine;
    this.#replica.observe({ replaced: (transferId) => this.#replaced(transferId) });
  }

  get isSending(): boolean {
    return this.#sending !== undefined;
  }

  /**
   * Suspends calls, calls `choose` once the local state can no longer change, and sends the
   * result. `choose` returns `undefined` to cancel.
   *
   * @param pauseMs For a migration, the time for which `choose` may block this process.
   */
  async send(choose: Choose, pauseMs?: number): Promise<TransferOutcome> {
    if (this.#sending || this.#isClosed || this.#parts.readiness.isStopped) return "not-installed";
    const id = `${this.#parts.caller}/${++this.#transfers}`;
    const sending: Sending = { id, isInstalled: false, hasSkippedEntries: false };
    this.#sending = sending;
    try {
      await this.#commit({ kind: "begin", id, ...(pauseMs !== undefined && { pauseMs }) });
      const chosen = await this.#keepOpen(id, this.#encode(id, choose));
      const mayBeInstalled = chosen !== undefined && (await this.#sendParts(id, chosen));
      for (let attempt = 0; attempt < MAX_ABORT_ATTEMPTS && this.#isOpen(id); attempt++) {
        await this.#commit({ kind: "abort", id });
      }
      if (sending.isInstalled) return "installed";
      const isUncertain = this.#isOpen(id) || sending.hasSkippedEntries;
      return mayBeInstalled && isUncertain ? "unknown" : "not-installed";
    } finally {
      this.#sending = undefined;
      this.#parts.readiness.notify();
    }
  }

  /** Begins no further transfer, and aborts this node's own if it is unfinished at the deadline. */
  async close(deadlineMs: number): Promise<void> {
    const { caller, readiness } = this.#parts;
    this.#isClosed = true;
    await readiness.until(() => !this.isSending, deadlineMs);
    const { transfer } = this.#replica;
    const id = this.#sending?.id ?? transfer?.id;
    if (id?.startsWith(`${caller}/`)) await this.#commit({ kind: "abort", id });
  }

  /** Same as `ReplicaObserver.replaced`. */
  #replaced(transferId: string | undefined): void {
    if (!this.#sending) return;
    if (transferId === undefined) this.#sending.hasSkippedEntries = true;
    else if (transferId === this.#sending.id) this.#sending.isInstalled = true;
  }

  /** Aborts a transfer that was left unfinished, for example by a crash. Call it periodically. */
  async abortIfAbandoned(stalledMs: number = STALLED_TRANSFER_MS): Promise<void> {
    const { clock, caller } = this.#parts;
    const { transfer } = this.#replica;
    const step = this.#step;
    if (step !== this.#lastProgress.step) this.#lastProgress = { step, sinceMs: clock.now() };
    if (!transfer) return;
    const { id } = transfer;
    const isOwnLeftover = id.startsWith(`${caller}/`) && id !== this.#sending?.id;
    if (id !== this.#lastBegin.id) this.#lastBegin = { id, atMs: clock.now() };
    const silentMs = clock.now() - this.#lastProgress.sinceMs;
    if (isOwnLeftover || !this.#mayBeMigrating(transfer)) {
      const isStalled = isOwnLeftover || (silentMs >= stalledMs && (await this.#isStillAt(step)));
      if (isStalled) await this.#commit({ kind: "abort", id });
    } else if (silentMs >= KEEP_ALIVE_MS) await this.#keepAlive(transfer);
  }

  /** Changes with each part of a transfer. */
  get #step(): string {
    const { transfer } = this.#replica;
    return transfer ? `${transfer.id}/${transfer.parts}` : "";
  }

  /** Catches up first, because a replica that lags cannot judge the progress of a transfer. */
  async #isStillAt(step: string): Promise<boolean> {
    try {
      await this.#parts.log.read(() => {}, { timeoutMs: KEEP_ALIVE_MS });
      return this.#step === step;
    } catch (error) {
      if (error instanceof ReplicationError) return false;
      throw error;
    }
  }

  /** An empty part counts as progress. */
  async #keepAlive({ id, parts }: Transfer): Promise<void> {
    await this.#commit({ kind: "part", id, part: parts, frame: 0, bytes: new Uint8Array(0) });
  }

  /** Keeps the other members from aborting the transfer while its contents are being prepared. */
  async #keepOpen<T>(id: string, preparing: Promise<T>): Promise<T> {
    const work = { isDone: false };
    const done = Promise.allSettled([preparing]).then(() => (work.isDone = true));
    for (;;) {
      await pause(this.#parts.clock, KEEP_ALIVE_MS, [], done);
      if (work.isDone || !this.#isOpen(id)) return preparing;
      await this.#keepAlive(this.#replica.transfer!);
    }
  }

  /**
   * Encodes everything before the first part is sent. The chosen state can then be collected before
   * this node's replica builds its copy from the parts.
   */
  async #encode(id: string, choose: Choose): Promise<EncodedState | undefined> {
    const { clock, readiness, peers, keepsHistory } = this.#parts;
    const chosen = this.#isOpen(id) ? await choose() : undefined;
    if (!chosen) return undefined;
    const { state, timers, keys = [], keepsTimers, storeId, ...effects } = chosen;
    const hasTimers = effects.keepsState ? !keepsTimers : timers.length > 0;
    const parts: EncodedState["parts"] = [];
    let frame = 0;
    let timersFrom: number | undefined;
    const hasKeys = effects.isRestored && keys.length > 0;
    for (const value of [!effects.keepsState && state, hasTimers && timers, hasKeys && keys]) {
      if (!value) continue;
      if (value === timers) timersFrom = frame;
      for await (const encoded of encodeInSlices(clock, value)) {
        // After an abort, rounds change the state that is being encoded.
        if (!this.#isOpen(id) || readiness.isStopped) return undefined;
        for (let at = 0; at < encoded.length; at += PART_BYTES) {
          parts.push({ frame, bytes: encoded.subarray(at, at + PART_BYTES) });
        }
        frame++;
      }
    }
    return {
      ...((keepsHistory || effects.isRestored) && {
        timeMs: Math.max(this.#replica.timeMs, peers.timeMs),
      }),
      ...effects,
      history: storeId,
      parts,
      ...(timersFrom !== undefined && { timersFrom }),
      ...(hasKeys && { hasKeys }),
    };
  }

  #mayBeMigrating(transfer: Transfer): boolean {
    const { clock, peers } = this.#parts;
    if (transfer.pauseMs === undefined || hasContents(transfer)) return false;
    return clock.now() - this.#lastBegin.atMs < Math.max(transfer.pauseMs, peers.migrationPauseMs);
  }

  get #stepTimeoutMs(): number {
    return STALLED_TRANSFER_MS + this.#parts.peers.migrationPauseMs;
  }

  /** Repeats an attempt until it succeeds, or the transfer has ended or stalled. */
  async #repeat(id: string, attempt: () => Promise<boolean>): Promise<boolean> {
    const { readiness, clock } = this.#parts;
    const deadlineMs = clock.now() + this.#stepTimeoutMs;
    while (this.#isOpen(id) && !readiness.isStopped && clock.now() < deadlineMs) {
      if (await attempt()) return true;
      await readiness.until(() => !this.#isOpen(id), clock.now() + RETRY_MS);
    }
    return false;
  }

  /** Resolves to whether it got as far as proposing the installation. */
  async #sendParts(id: string, { parts, ...install }: EncodedState): Promise<boolean> {
    const { clock } = this.#parts;
    const replica = this.#replica;
    /** The number of `parts[0]`. Empty parts of other members can precede the very first. */
    let next: number | undefined;
    let window = 1;
    const sendRound = async (): Promise<boolean> => {
      const startedMs = clock.now();
      const removeApplied = (): number => {
        const { transfer } = replica;
        if (!transfer || !this.#isOpen(id) || !hasContents(transfer)) return 0;
        next ??= transfer.parts - 1;
        const { length } = parts.splice(0, transfer.parts - next);
        next += length;
        return length;
      };
      if (removeApplied() > 0) return true;
      const first = next ?? replica.transfer!.parts;
      const round = parts.slice(0, next === undefined ? 1 : Math.floor(window));
      // Replicas skip a part that is out of order, so the next round resumes from their count.
      await Promise.all(
        round.map((part, at) => this.#commit({ kind: "part", id, part: first + at, ...part })),
      );
      const applied = removeApplied();
      const growth = Math.min(ROUND.maxGrowth, ROUND.durationMs / (clock.now() - startedMs));
      const size = applied < round.length ? applied : window;
      window = Math.max(1, Math.min(ROUND.maxParts, size * growth));
      return applied > 0;
    };
    while (parts.length > 0) if (!(await this.#repeat(id, sendRound))) return false;
    await this.#repeat(id, async () => {
      await this.#commit({
        kind: "install",
        id,
        parts: next ?? replica.transfer!.parts,
        ...install,
      });
      return !this.#isOpen(id);
    });
    return true;
  }

  /** Whether the local replica has applied the `begin` of this transfer, but not its end. */
  #isOpen(id: string): boolean {
    return this.#replica.transfer?.id === id;
  }

  /** Resolves to whether the entry is committed. */
  async #commit(entry: Entry): Promise<boolean> {
    const { log, readiness, clock } = this.#parts;
    const encoded = encodeEntry(entry);
    const patience = encoded.length > SMALL_ENTRY_BYTES && { timeoutMs: this.#stepTimeoutMs };
    const outcome = await log.propose(encoded, { forward: true, ...patience });
    if (outcome.kind !== "committed") return false;
    const isDone = (): boolean => this.#replica.index >= outcome.index;
    await readiness.until(isDone, clock.now() + APPLY_TIMEOUT_MS);
    return true;
  }
}

/**
 * Whether any of the state has arrived. The empty parts that keep a transfer alive do not count.
 */
function hasContents({ frames }: Transfer): boolean {
  return frames[0]?.some((bytes) => bytes.length > 0) ?? false;
}
