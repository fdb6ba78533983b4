import type { Clock } from "@quorate/runtime";
import { emitWarning } from "@quorate/runtime/internal";
import type { ReconfigurableNode } from "../../driver/reconfigurable-log.ts";
import { ReplicationError } from "../../replication-error.ts";
import type { TimerFiring } from "../calls/fire-timers.ts";
import type { KeyExpiry } from "../calls/key-expiry.ts";
import type { Peers } from "../readiness/peers.ts";
import type { Readiness } from "../readiness/readiness.ts";
import type { StateQuota } from "../readiness/state-quota.ts";
import type { Replica } from "../replica/replica.ts";
import type { Runner } from "../rounds/runner.ts";
import type { StateSync } from "../transfer/state-sync.ts";
import { SnapshotBudget } from "./snapshot-budget.ts";

interface Parts {
  readonly log: ReconfigurableNode<Replica>;
  readonly readiness: Readiness;
  readonly peers: Peers;
  readonly quota: StateQuota;
  readonly sync: StateSync;
  readonly runner: Runner;
  readonly timers: TimerFiring;
  readonly keyExpiry: KeyExpiry;
  readonly snapshotAfterIdleMs: number | undefined;
  readonly clock: Clock;
}

/** Interval of the loop. */
const STEP_MS = 50;
const LOG_TIMEOUT_MS = 1_000;
const CLOCK_WARNING_INTERVAL_MS = 3_600_000;

/**
 * A node's background loop: catches up, synchronizes the state, fires timers and takes snapshots.
 * Snapshots at idle moments keep restarts short, and what `readLocalBeforeReady` serves recent.
 */
export class Upkeep {
  readonly #parts: Parts;
  readonly #replica: Replica;
  /** The last applied index and when the loop first saw it, from which idle time is measured. */
  #lastEntry = { index: 0, atMs: 0 };
  readonly #budget: SnapshotBudget;
  #isSnapshotting = false;
  #nextClockWarningMs = 0;

  constructor(parts: Parts) {
    this.#parts = parts;
    this.#replica = parts.log.machine;
    this.#budget = new SnapshotBudget(parts.snapshotAfterIdleMs);
  }

  /** Runs until the node stops. */
  async run(): Promise<void> {
    const { log, readiness, clock } = this.#parts;
    while (!readiness.isStopped && log.status().role !== "stopped") {
      try {
        if (!readiness.isCaughtUp) await this.#catchUp();
        if (readiness.isCaughtUp) await this.#step();
      } catch (error) {
        if (!isTransient(error)) throw error;
      }
      await readiness.until(() => false, clock.now() + STEP_MS);
    }
    readiness.stop();
  }

  /** Takes a snapshot, unless that would replace a good state with one that is in doubt. */
  async snapshot(): Promise<void> {
    const { log, clock } = this.#parts;
    if (this.#replica.doubt || this.#replica.index <= log.status().snapshotIndex) return;
    const startedMs = clock.now();
    try {
      await log.takeSnapshot();
      this.#budget.spend(this.#replica.snapshotBytes, startedMs, clock.now());
    } catch (error) {
      if (isTransient(error)) return;
      // The log still has every call. It takes its own snapshots and reports their failures.
      this.#budget.failed(startedMs, clock.now());
      emitWarning("QUORATE_SNAPSHOT_FAILED", `cannot take a snapshot: ${String(error)}`, {
        err: error,
      });
    }
  }

  async #catchUp(): Promise<void> {
    const { log, peers, readiness } = this.#parts;
    await peers.poll();
    if (!peers.areKnown || peers.refusal !== undefined) return;
    await log.read(() => {}, { timeoutMs: LOG_TIMEOUT_MS });
    readiness.caughtUp();
  }

  async #step(): Promise<void> {
    const { peers, readiness, sync, runner, timers, keyExpiry } = this.#parts;
    peers.pollIfDue();
    this.#warnAboutClocks();
    this.#parts.quota.step();
    // These phases depend on the members' profiles, which end no wait when they arrive.
    if (readiness.phase === "in-doubt" || readiness.phase === "out-of-sync") readiness.notify();
    await sync.step();
    runner.step();
    timers.step();
    keyExpiry.step();
    if (!this.#isSnapshotDue() || this.#isSnapshotting) return;
    this.#isSnapshotting = true;
    void this.snapshot().then(() => (this.#isSnapshotting = false));
  }

  #warnAboutClocks(): void {
    const { peers, clock } = this.#parts;
    if (clock.now() < this.#nextClockWarningMs) return;
    for (const problem of peers.explain()) {
      emitWarning("QUORATE_CLOCK_SKEW", problem);
      this.#nextClockWarningMs = clock.now() + CLOCK_WARNING_INTERVAL_MS;
    }
  }

  #isSnapshotDue(): boolean {
    const nowMs = this.#parts.clock.now();
    const { index, transfer, postponesSnapshot } = this.#replica;
    if (index !== this.#lastEntry.index) this.#lastEntry = { index, atMs: nowMs };
    if (transfer || postponesSnapshot) return false;
    return this.#budget.allows(nowMs, nowMs - this.#lastEntry.atMs);
  }
}

/** Whether the log threw because it has no leader or has stopped. */
function isTransient(error: unknown): boolean {
  return error instanceof ReplicationError && ["unavailable", "stopped"].includes(error.code);
}
