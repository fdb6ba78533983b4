import type { Instance } from "../instance.ts";

/**
 * Protection starts when more than this fraction of a service's instances, and at least
 * `MIN_EXPIRED`, have expired within `WINDOW_MS`. It ends when at most this fraction is missing.
 */
const SHARE = 0.5;
const MIN_EXPIRED = 2;
const WINDOW_MS = 30_000;
/** An expired instance stays listed this long, so that leases that expire together count as such. */
const HOLD_MS = 1_000;

/** Options for retaining instances when many expire together. */
export interface ProtectionOptions {
  /**
   * Maximum duration of protection, in ms. Instances that have not returned by then are removed.
   *
   * @default 600_000
   */
  readonly maxMs?: number;
}

/** An instance in a watch's snapshot. */
export interface DiscoveredInstance extends Instance {
  /** True if its lease has expired, and it is listed only for another second, or because of protection. */
  readonly isExpired: boolean;
}

interface Expired {
  readonly instance: DiscoveredInstance;
  readonly atMs: number;
}

/**
 * A watch's view of a service's instances. It has no I/O, and receives the time as an argument.
 *
 * An instance that deregisters is removed immediately. One whose lease expires stays for `HOLD_MS`.
 * If many expire together, they have more likely lost their connection to the store than crashed,
 * so the view retains them and marks them as expired. Netflix Eureka calls this self-preservation.
 */
export class ServiceView {
  readonly #protection: Required<ProtectionOptions> | undefined;
  readonly #live = new Map<string, DiscoveredInstance>();
  /** Includes instances that are past `HOLD_MS` and not listed, but still count for protection. */
  readonly #expired = new Map<string, Expired>();
  #protectedSinceMs: number | undefined;

  /** Without `protection`, expired instances are removed immediately. */
  constructor(protection: Required<ProtectionOptions> | undefined) {
    this.#protection = protection;
  }

  get isProtected(): boolean {
    return this.#protectedSinceMs !== undefined;
  }

  /** Replaces the view with a full read. Instances that are missing from it count as expired. */
  reset(instances: readonly Instance[], nowMs: number): void {
    const ids = new Set(instances.map(({ id }) => id));
    for (const id of Array.from(this.#live.keys())) if (!ids.has(id)) this.expire(id, nowMs);
    for (const instance of instances) this.put(instance);
  }

  /** Adds or updates an instance. */
  put(instance: Instance): void {
    this.#live.set(instance.id, { ...instance, isExpired: false });
    this.#expired.delete(instance.id);
  }

  /** Removes an instance that has deregistered. */
  leave(id: string): void {
    this.#live.delete(id);
    this.#expired.delete(id);
  }

  /** Records that an instance's lease has expired. An unknown ID is ignored. */
  expire(id: string, nowMs: number): void {
    const instance = this.#live.get(id);
    if (!instance) return;
    this.#live.delete(id);
    this.#expired.set(id, { instance: { ...instance, isExpired: true }, atMs: nowMs });
  }

  /** Returns the instances to list at `nowMs`, sorted by ID. */
  instances(nowMs: number): readonly DiscoveredInstance[] {
    this.#updateProtection(nowMs);
    const listed = [...this.#live.values()];
    for (const { instance, atMs } of this.#expired.values()) {
      if (this.isProtected || atMs + HOLD_MS > nowMs) listed.push(instance);
    }
    return listed.sort((a, b) => (a.id < b.id ? -1 : 1));
  }

  /** Returns the next time at which `instances` changes without an event, if there is one. */
  nextChangeMs(nowMs: number): number | undefined {
    if (this.#protection && this.#protectedSinceMs !== undefined) {
      return this.#protectedSinceMs + this.#protection.maxMs;
    }
    let next: number | undefined;
    for (const { atMs } of this.#expired.values()) {
      const removeAtMs = atMs + HOLD_MS;
      if (removeAtMs > nowMs && removeAtMs < (next ?? Infinity)) next = removeAtMs;
    }
    return next;
  }

  #updateProtection(nowMs: number): void {
    if (!this.#protection) return this.#expired.clear();
    const { maxMs } = this.#protection;
    if (!this.isProtected) {
      for (const [id, { atMs }] of this.#expired) {
        if (atMs + WINDOW_MS <= nowMs) this.#expired.delete(id);
      }
    }
    const missing = this.#expired.size;
    const exceedsShare = missing > SHARE * (missing + this.#live.size);
    if (this.#protectedSinceMs === undefined) {
      if (exceedsShare && missing >= MIN_EXPIRED) this.#protectedSinceMs = nowMs;
    } else if (!exceedsShare || nowMs >= this.#protectedSinceMs + maxMs) {
      this.#protectedSinceMs = undefined;
      this.#expired.clear();
    }
  }
}
