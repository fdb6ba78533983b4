import type { Clock } from "@quorate/runtime";
import type { ReplicatedLog } from "../replicated-log.ts";
import { CHECKPOINT_WAIT_MS } from "./checkpoints.ts";
import { encodeEntry, type Entry, type InstallEffects, SMALL_ENTRY_BYTES } from "./entry.ts";
import type { Peers } from "./peers.ts";
import type { Readiness } from "./readiness.ts";
import type { Replica, Transfer } from "./replica.ts";
import { encodeState } from "./state/state-codec.ts";
import type { ScheduledCall } from "./timers.ts";

/** The state that a transfer installs on all replicas. */
export interface StateToSend extends InstallEffects {
  readonly state: object;
  readonly timers: readonly ScheduledCall[];
  /** With `keepsState`, whether the timers are unchanged too. */
  readonly keepsTimers?: boolean;
}

export type TransferOutcome = "installed" | "not-installed" | "unknown";

interface Parts {
  readonly caller: string;
  readonly log: ReplicatedLog<Replica>;
  readonly readiness: Readiness;
  readonly peers: Peers;
  readonly clock: Clock;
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
export const STALLED_TRANSFER_MS = 10_000;
const KEEP_ALIVE_MS = STALLED_TRANSFER_MS / 4;
const RETRY_MS = 50;

/** Replaces the state of all replicas through the log, one transfer at a time. */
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
  }

  get isSending(): boolean {
    return this.#sending !== undefined;
  }

  /**
   * Suspends batches, calls `choose` once the local state can no longer change, and sends the
   * result. `choose` returns `undefined` to cancel.
   *
   * @param pauseMs For a migration, the time for which `choose` may block this process.
   */
  async send(choose: () => StateToSend | undefined, pauseMs?: number): Promise<TransferOutcome> {
    if (this.#sending || this.#isClosed || this.#parts.readiness.isStopped) return "not-installed";
    const id = `${this.#parts.caller}/${++this.#transfers}`;
    const sending: Sending = { id, isInstalled: false, hasSkippedEntries: false };
    this.#sending = sending;
    try {
      const { transfer } = this.#replica;
      const replaces = transfer?.isHeld ? transfer.id : undefined;
      await this.#commit({
        kind: "begin",
        id,
        replaces,
        ...(pauseMs !== undefined && { pauseMs }),
      });
      if (pauseMs !== undefined) await this.#awaitForeignCalls(id);
      const isVerified = await this.#verifyCalls(id);
      const chosen = isVerified && this.#isOpen(id) ? choose() : undefined;
      // A release without timers would stop at an installation that has some.
      const isUnderstood = chosen?.timers.length === 0 || !this.#parts.peers.memberWithoutTimers;
      const mayBeInstalled =
        chosen !== undefined && isUnderstood && (await this.#sendParts(id, chosen));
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
    const id = this.#sending?.id ?? (transfer?.isHeld ? undefined : transfer?.id);
    if (id?.startsWith(`${caller}/`)) await this.#commit({ kind: "abort", id });
  }

  /** Same as `ReplicaObserver.replaced`. */
  replaced(transferId: string | undefined): void {
    if (!this.#sending) return;
    if (transferId === undefined) this.#sending.hasSkippedEntries = true;
    else if (transferId === this.#sending.id) this.#sending.isInstalled = true;
  }

  /** Aborts a transfer that was left unfinished, for example by a crash. Call it periodically. */
  async abortIfAbandoned(stalledMs: number = STALLED_TRANSFER_MS): Promise<void> {
    const { clock, caller } = this.#parts;
    const { transfer } = this.#replica;
    const step = transfer ? `${transfer.id}/${transfer.parts}` : "";
    if (step !== this.#lastProgress.step) this.#lastProgress = { step, sinceMs: clock.now() };
    if (!transfer) return;
    const { id, isHeld } = transfer;
    const isOwnLeftover = id.startsWith(`${caller}/`) && id !== this.#sending?.id && !isHeld;
    if (id !== this.#lastBegin.id) this.#lastBegin = { id, atMs: clock.now() };
    const silentMs = clock.now() - this.#lastProgress.sinceMs;
    if (isOwnLeftover || !this.#mayBeMigrating(transfer)) {
      if (isOwnLeftover || silentMs >= stalledMs) await this.#commit({ kind: "abort", id });
    } else if (silentMs >= KEEP_ALIVE_MS) {
      // An empty part counts as progress on members of every release.
      await this.#commit({
        kind: "part",
        id,
        part: transfer.parts,
        frame: 0,
        bytes: new Uint8Array(0),
      });
    }
  }

  #mayBeMigrating(transfer: Transfer): boolean {
    const { clock, peers } = this.#parts;
    if (transfer.pauseMs === undefined || hasContents(transfer)) return false;
    return clock.now() - this.#lastBegin.atMs < Math.max(transfer.pauseMs, peers.migrationPauseMs);
  }

  /** Only a member with the older code can write the checkpoint for the last calls of that code. */
  #awaitForeignCalls(id: string): Promise<void> {
    const { readiness, clock } = this.#parts;
    const replica = this.#replica;
    const isDecided = (): boolean => replica.isTrusted || !!replica.divergence || !this.#isOpen(id);
    return readiness.until(isDecided, clock.now() + CHECKPOINT_WAIT_MS);
  }

  /** Results that are waiting for a checkpoint would be unknown after an installation. */
  async #verifyCalls(id: string): Promise<boolean> {
    const replica = this.#replica;
    const isDone = (): boolean => !replica.isTrusted || replica.unverifiedCalls === 0;
    return (
      isDone() ||
      this.#repeat(id, async () => {
        if (!isDone()) await this.#commit(replica.checkpoint());
        return isDone();
      })
    );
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
  async #sendParts(
    id: string,
    { state, timers, keepsTimers, ...effects }: StateToSend,
  ): Promise<boolean> {
    const replica = this.#replica;
    /** Unknown until a part has been applied, because empty parts of other members may precede it. */
    let nextPart: number | undefined;
    let frame = 0;
    const sendPart = async (bytes: Uint8Array): Promise<boolean> => {
      if (nextPart !== undefined) {
        const isSent = await this.#commit(
          { kind: "part", id, part: nextPart, frame, bytes },
          false,
        );
        if (isSent) nextPart++;
        return isSent;
      }
      if (!hasContents(replica.transfer!)) {
        await this.#commit({ kind: "part", id, part: replica.transfer!.parts, frame, bytes });
      }
      if (this.#isOpen(id) && hasContents(replica.transfer!)) nextPart = replica.transfer!.parts;
      return nextPart !== undefined;
    };
    let timersFrom: number | undefined;
    function* frames(): Generator<Uint8Array> {
      if (!effects.keepsState) yield* encodeState(state);
      if (effects.keepsState ? keepsTimers : timers.length === 0) return;
      timersFrom = frame;
      yield* encodeState(timers);
    }
    for (const encoded of frames()) {
      for (let at = 0; at < encoded.length; at += PART_BYTES) {
        const bytes = encoded.subarray(at, at + PART_BYTES);
        const isSent = await this.#repeat(id, () => sendPart(bytes));
        // After an abort, batches change the state that is being encoded.
        if (!isSent || !this.#isOpen(id)) return false;
      }
      frame++;
    }
    await this.#repeat(id, async () => {
      const parts = nextPart ?? replica.transfer!.parts;
      await this.#commit({
        kind: "install",
        id,
        parts,
        ...effects,
        ...(timersFrom !== undefined && { timersFrom }),
      });
      return !this.#isOpen(id);
    });
    return true;
  }

  #isOpen(id: string): boolean {
    const { transfer } = this.#replica;
    return transfer?.id === id && !transfer.isHeld;
  }

  /** Resolves to whether the entry is committed. */
  async #commit(entry: Entry, waitsUntilApplied: boolean = true): Promise<boolean> {
    const { log, readiness, clock } = this.#parts;
    const encoded = encodeEntry(entry);
    const patience = encoded.length > SMALL_ENTRY_BYTES && { timeoutMs: this.#stepTimeoutMs };
    const outcome = await log.propose(encoded, { forward: true, ...patience });
    if (outcome.kind !== "committed") return false;
    const isDone = (): boolean => !waitsUntilApplied || this.#replica.index >= outcome.index;
    await readiness.until(isDone, clock.now() + APPLY_TIMEOUT_MS);
    return true;
  }
}

function hasContents({ frames }: Transfer): boolean {
  return frames[0]?.some((bytes) => bytes.length > 0) ?? false;
}
