import { type ReplicatedLog, ReplicationError } from "@quorate/replication";
import { type Clock, systemClock, type Timer } from "@quorate/runtime";
import { is } from "@quorate/runtime/options/internal";
import { encodeCommand } from "../codec/encode-operation.ts";
import { validate } from "../kv-error.ts";
import type { KvStateMachine } from "../kv-state-machine.ts";
import { Lessor, type Renewal } from "./lessor.ts";

/** Maximum number of revocations in flight. Further expired leases wait for one to finish. */
const MAX_REVOKES = 256;
const DEFAULT_TIMEOUT_MS = 5_000;

const TIMEOUT_RULE = is.number({ min: 0, max: Infinity });

/** Options for a keep-alive. */
export interface KeepAliveOptions {
  /**
   * Timeout in milliseconds, above 0.
   *
   * @default 5_000
   */
  readonly timeoutMs?: number;
}

/**
 * The outcome of a keep-alive.
 *
 * - `renewed`: the lease has its full TTL again, counted from when this node received the request.
 * - `lease-not-found`: the lease is known not to exist.
 * - `not-leader`: this node is not the leader, or could not confirm its leadership in time. Retry
 *   on `leader`, if it is set.
 */
export type KeepAliveOutcome =
  | { readonly kind: "renewed"; readonly ttlSeconds: number }
  | { readonly kind: "lease-not-found" }
  | { readonly kind: "not-leader"; readonly leader: string | undefined };

/**
 * The outcome of renewing several leases. `renewals` has one item per lease, in order: the TTL in
 * seconds, `not-found`, or `expired` if the lease has expired but its revocation is not yet
 * committed.
 */
export type KeepAlivesOutcome =
  | { readonly kind: "kept"; readonly renewals: readonly (number | "not-found" | "expired")[] }
  | { readonly kind: "not-leader"; readonly leader: string | undefined };

/** A node's view of a lease. */
export interface LeaseStanding {
  readonly id: number;
  /** The granted TTL. */
  readonly ttlSeconds: number;
  /** Time until the lease expires. Undefined on a node that is not the leader. */
  readonly remainingMs: number | undefined;
  /** The attached keys, in byte order. */
  readonly keys: readonly Uint8Array[];
}

/**
 * Tracks the expiry of a store's leases while this node is the leader, and revokes expired ones
 * through the log. Keep-alives are not written to the log. Create exactly one per node and store,
 * and `stop` it with the node.
 */
export class LeaseKeeper implements AsyncDisposable {
  readonly #log: ReplicatedLog<KvStateMachine>;
  readonly #machine: KvStateMachine;
  readonly #clock: Clock;
  readonly #lessor = new Lessor();
  readonly #unsubscribe: (() => void)[] = [];
  /** Callbacks of the keep-alives that wait for an expired lease to be revoked. */
  readonly #waiting = new Set<() => void>();
  #revokes = 0;
  #timer: Timer | undefined;
  #stopped = false;

  constructor(
    log: ReplicatedLog<KvStateMachine>,
    machine: KvStateMachine,
    { clock = systemClock }: { readonly clock?: Clock } = {},
  ) {
    this.#log = log;
    this.#machine = machine;
    this.#clock = clock;
    this.#unsubscribe.push(
      log.onLeader((leader) => this.#setLeading(leader === log.status().nodeId)),
      machine.listen({
        granted: (lease) => this.#update(() => this.#lessor.granted(lease, clock.now())),
        revoked: (id) => this.#update(() => this.#lessor.revoked(id)),
        restored: () => this.#setLeading(this.#lessor.isLeading),
      }),
    );
    if (log.status().role === "leader") this.#setLeading(true);
  }

  /**
   * Renews a lease after the log confirms that this node is the leader. Otherwise a deposed leader
   * could promise time that the new leader does not honor.
   */
  async keepAlive(
    id: number,
    { timeoutMs = DEFAULT_TIMEOUT_MS }: KeepAliveOptions = {},
  ): Promise<KeepAliveOutcome> {
    validate.argument("timeoutMs", timeoutMs, TIMEOUT_RULE);
    const requestedAtMs = this.#clock.now();
    for (;;) {
      const leftMs = requestedAtMs + timeoutMs - this.#clock.now();
      if (!this.#lessor.isLeading || leftMs <= 0 || !(await this.#confirmLeadership(leftMs))) {
        return { kind: "not-leader", leader: this.#otherLeader() };
      }
      const renewal: Renewal = this.#lessor.keepAlive(id, requestedAtMs, this.#clock.now());
      if (typeof renewal === "number") return { kind: "renewed", ttlSeconds: renewal };
      if (renewal === "not-found") return { kind: "lease-not-found" };
      if (renewal === "expired")
        await this.#nextChange(requestedAtMs + timeoutMs - this.#clock.now());
    }
  }

  /**
   * Renews several leases with one leadership check. Does not wait for expired ones to be revoked.
   */
  async keepAliveMany(
    ids: readonly number[],
    { timeoutMs = DEFAULT_TIMEOUT_MS }: KeepAliveOptions = {},
  ): Promise<KeepAlivesOutcome> {
    validate.argument("timeoutMs", timeoutMs, TIMEOUT_RULE);
    const requestedAtMs = this.#clock.now();
    if (
      this.#lessor.isLeading &&
      (await this.#confirmLeadership(timeoutMs)) &&
      this.#lessor.isLeading
    ) {
      const nowMs = this.#clock.now();
      const renewals = ids.map((id) => this.#lessor.keepAlive(id, requestedAtMs, nowMs));
      return { kind: "kept", renewals: renewals as (number | "not-found" | "expired")[] };
    }
    return { kind: "not-leader", leader: this.#otherLeader() };
  }

  /**
   * Returns a lease, or undefined if it does not exist. For a current result, call it on the leader
   * after a linearizable read.
   */
  timeToLive(id: number): LeaseStanding | undefined {
    const lease = this.#machine.lease(id);
    return lease && { ...lease, remainingMs: this.#lessor.remainingMs(id, this.#clock.now()) };
  }

  /** Stops tracking leases. Pending keep-alives resolve with `not-leader`. */
  stop(): void {
    this.#stopped = true;
    for (const unsubscribe of this.#unsubscribe) unsubscribe();
    this.#setLeading(false);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.stop();
  }

  #setLeading(isLeading: boolean): void {
    this.#update(() => {
      if (isLeading && !this.#stopped) {
        this.#lessor.promote(this.#machine.leases(), this.#clock.now());
      } else this.#lessor.demote();
    });
  }

  #update(change: () => void): void {
    change();
    for (const settle of this.#waiting) settle();
    this.#waiting.clear();
    this.#scheduleTimer();
  }

  async #confirmLeadership(timeoutMs: number): Promise<boolean> {
    try {
      await this.#log.read(() => undefined, { timeoutMs });
      return true;
    } catch (error) {
      if (error instanceof ReplicationError && error.code !== "invalid-option") return false;
      throw error;
    }
  }

  #nextChange(timeoutMs: number): Promise<void> {
    return new Promise((resolve) => {
      const settle = (): void => {
        timer.cancel();
        this.#waiting.delete(settle);
        resolve();
      };
      const timer = this.#clock.setTimer(Math.max(0, timeoutMs), settle);
      this.#waiting.add(settle);
    });
  }

  #otherLeader(): string | undefined {
    const { leader, nodeId } = this.#log.status();
    return leader === nodeId ? undefined : leader;
  }

  #scheduleTimer(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    const { nextMs } = this.#lessor;
    if (nextMs === undefined || this.#revokes >= MAX_REVOKES) return;
    const waitMs = Math.max(0, nextMs - this.#clock.now());
    this.#timer = this.#clock.setTimer(waitMs, () => this.#revokeDue());
  }

  #revokeDue(): void {
    for (const id of this.#lessor.due(this.#clock.now(), MAX_REVOKES - this.#revokes)) {
      this.#revokes++;
      const command = encodeCommand({ kind: "revoke-lease", lease: id });
      // The outcome is ignored: `due` returns the lease again if it still exists.
      void this.#log.propose(command).finally(() => {
        this.#revokes--;
        if (!this.#stopped) this.#scheduleTimer();
      });
    }
    this.#scheduleTimer();
  }
}
