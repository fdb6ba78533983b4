import { MinHeap } from "@quorate/runtime/min-heap/internal";
import type { Lease } from "./lease-table.ts";

/** `due` returns an expired lease again after this long, if it has not been revoked. */
const RETRY_MS = 3_000;

interface TrackedLease {
  readonly ttlSeconds: number;
  deadlineMs: number;
  /** The time of the lease's current heap entry. Its other entries are stale. */
  checkAtMs: number;
}

/**
 * The result of `Lessor.keepAlive`.
 *
 * - A number: the lease was renewed for this many seconds.
 * - `not-leading`: this node is not the leader.
 * - `not-found`: the lease does not exist.
 * - `expired`: the lease has expired, but its revocation is not yet committed. Retry later.
 */
export type Renewal = number | "not-leading" | "not-found" | "expired";

/**
 * Tracks lease deadlines on the leader. Followers know which leases exist but not their deadlines,
 * so a new leader gives each lease its full TTL again. `due` reports an expired lease, which then
 * exists until its revocation is committed.
 *
 * This is a pure core: the time is an argument, in milliseconds of any monotonic clock.
 *
 * Source: C. Gray, D. Cheriton, "Leases", SOSP 1989; etcd's lessor.
 */
export class Lessor {
  readonly #due = new MinHeap<{ id: number; atMs: number }>((a, b) => a.atMs < b.atMs);
  readonly #leases = new Map<number, TrackedLease>();
  #isLeading = false;

  get isLeading(): boolean {
    return this.#isLeading;
  }

  /**
   * When to call `due` next, or undefined if no lease can expire. May be earlier than necessary.
   */
  get nextMs(): number | undefined {
    return this.#due.peek()?.atMs;
  }

  /** Call when this node becomes the leader. Every lease restarts with its full TTL. */
  promote(leases: Iterable<Lease>, nowMs: number): void {
    this.demote();
    this.#isLeading = true;
    for (const lease of leases) this.granted(lease, nowMs);
  }

  /** Call when this node loses leadership. */
  demote(): void {
    this.#isLeading = false;
    this.#leases.clear();
    this.#due.clear();
  }

  granted({ id, ttlSeconds }: Lease, nowMs: number): void {
    if (!this.#isLeading) return;
    const deadlineMs = nowMs + ttlSeconds * 1_000;
    const lease = { ttlSeconds, deadlineMs, checkAtMs: deadlineMs };
    this.#leases.set(id, lease);
    this.#scheduleCheck(id, lease, deadlineMs);
  }

  revoked(id: number): void {
    this.#leases.delete(id);
  }

  /**
   * Restarts a lease's TTL from `requestedAtMs`, which must not be later than the arrival of the
   * request. This node must have been the leader since then, or another node may expire the lease.
   */
  keepAlive(id: number, requestedAtMs: number, nowMs: number): Renewal {
    if (!this.#isLeading) return "not-leading";
    const lease = this.#leases.get(id);
    if (!lease) return "not-found";
    if (lease.deadlineMs <= nowMs) return "expired";
    // The heap entry is now too early. `due` reschedules it.
    const deadlineMs = requestedAtMs + lease.ttlSeconds * 1_000;
    lease.deadlineMs = Math.max(lease.deadlineMs, deadlineMs);
    return lease.ttlSeconds;
  }

  /**
   * Returns the time until expiry, 0 after expiry, or undefined if this node does not track the
   * lease.
   */
  remainingMs(id: number, nowMs: number): number | undefined {
    const lease = this.#leases.get(id);
    return lease && Math.max(0, lease.deadlineMs - nowMs);
  }

  /**
   * Returns at most `max` expired leases. Each is returned again after 3 seconds unless it is
   * revoked.
   */
  due(nowMs: number, max: number): number[] {
    const ids: number[] = [];
    for (let first = this.#due.peek(); first && first.atMs <= nowMs; first = this.#due.peek()) {
      if (ids.length >= max) break;
      this.#due.pop();
      const lease = this.#leases.get(first.id);
      if (lease?.checkAtMs !== first.atMs) continue;
      const hasExpired = lease.deadlineMs <= nowMs;
      if (hasExpired) ids.push(first.id);
      this.#scheduleCheck(first.id, lease, hasExpired ? nowMs + RETRY_MS : lease.deadlineMs);
    }
    return ids;
  }

  #scheduleCheck(id: number, lease: TrackedLease, atMs: number): void {
    lease.checkAtMs = atMs;
    this.#due.push({ id, atMs });
  }
}
