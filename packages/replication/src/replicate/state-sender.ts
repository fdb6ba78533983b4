import type { Clock } from "@quorate/runtime";
import type { ReplicatedLog } from "../replicated-log.ts";
import { encodeEntry, type InstallEffects, type TransferEntry } from "./entry.ts";
import type { Peers } from "./peers.ts";
import type { Readiness } from "./readiness.ts";
import type { Replica } from "./replica.ts";
import { encodeState } from "./state/state-codec.ts";
import type { ScheduledCall } from "./timers.ts";

/** The state that a transfer installs on all replicas. */
export interface StateToSend extends InstallEffects {
  readonly state: object;
  readonly timers: readonly ScheduledCall[];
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

/** Bytes of state in one log entry. `log.maxCommandBytes` must leave room for this. */
export const PART_BYTES: number = 256 * 1024;
/** Maximum wait for the local replica to apply an entry. */
const APPLY_TIMEOUT_MS = 5_000;
const MAX_ABORT_ATTEMPTS = 3;
/** A transfer that adds no part for this long is aborted. This also limits `migrate`. */
const STALLED_TRANSFER_MS = 10_000;

/** Replaces the state of all replicas through the log, one transfer at a time. */
export class StateSender {
  readonly #parts: Parts;
  readonly #replica: Replica;
  #sending: Sending | undefined;
  #transfers = 0;
  #lastProgress = { step: "", sinceMs: 0 };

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
   */
  async send(choose: () => StateToSend | undefined): Promise<TransferOutcome> {
    if (this.#sending || this.#parts.readiness.isStopped) return "not-installed";
    const id = `${this.#parts.caller}/${++this.#transfers}`;
    const sending: Sending = { id, isInstalled: false, hasSkippedEntries: false };
    this.#sending = sending;
    try {
      const { transfer } = this.#replica;
      const replaces = transfer?.isHeld ? transfer.id : undefined;
      await this.#commit({ kind: "begin", id, replaces });
      const chosen = this.#isOpen(id) ? choose() : undefined;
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

  /** Same as `ReplicaObserver.replaced`. */
  replaced(transferId: string | undefined): void {
    if (!this.#sending) return;
    if (transferId === undefined) this.#sending.hasSkippedEntries = true;
    else if (transferId === this.#sending.id) this.#sending.isInstalled = true;
  }

  /** Aborts a transfer that was left unfinished, for example by a crash. Call it periodically. */
  async abortIfAbandoned(): Promise<void> {
    const { clock, caller } = this.#parts;
    const { transfer } = this.#replica;
    const step = transfer ? `${transfer.id}/${transfer.parts}` : "";
    if (step !== this.#lastProgress.step) this.#lastProgress = { step, sinceMs: clock.now() };
    if (!transfer) return;
    const { id, isHeld } = transfer;
    const isOwnLeftover = id.startsWith(`${caller}/`) && id !== this.#sending?.id && !isHeld;
    const isStalled = clock.now() - this.#lastProgress.sinceMs >= STALLED_TRANSFER_MS;
    if (isOwnLeftover || isStalled) await this.#commit({ kind: "abort", id });
  }

  /** Resolves to whether it got as far as proposing the installation. */
  async #sendParts(id: string, { state, timers, ...effects }: StateToSend): Promise<boolean> {
    let part = 0;
    let frame = 0;
    let timersFrom: number | undefined;
    function* frames(): Generator<Uint8Array> {
      yield* encodeState(state);
      if (timers.length === 0) return;
      timersFrom = frame;
      yield* encodeState(timers);
    }
    for (const encoded of frames()) {
      for (let at = 0; at < encoded.length; at += PART_BYTES) {
        const bytes = encoded.subarray(at, at + PART_BYTES);
        const isSent = await this.#commit({ kind: "part", id, part: part++, frame, bytes });
        // After an abort, batches change the state that is being encoded.
        if (!isSent || !this.#isOpen(id)) return false;
      }
      frame++;
    }
    await this.#commit({
      kind: "install",
      id,
      parts: part,
      ...effects,
      ...(timersFrom !== undefined && { timersFrom }),
    });
    return true;
  }

  #isOpen(id: string): boolean {
    const { transfer } = this.#replica;
    return transfer?.id === id && !transfer.isHeld;
  }

  /** Resolves to whether the entry is committed. Except for a part, it waits until it is applied. */
  async #commit(entry: TransferEntry): Promise<boolean> {
    const { log, readiness, clock } = this.#parts;
    const outcome = await log.propose(encodeEntry(entry), { forward: true });
    if (outcome.kind !== "committed") return false;
    const isDone = (): boolean => entry.kind === "part" || this.#replica.index >= outcome.index;
    await readiness.until(isDone, clock.now() + APPLY_TIMEOUT_MS);
    return true;
  }
}
