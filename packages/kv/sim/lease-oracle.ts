import type { Clock } from "@quorate/runtime";
import type { KvLease } from "../src/index.ts";

/**
 * The fraction of its TTL that a lease must last. It is below 1 because a node's clock may run 1.2
 * times as fast as real time, and a client's may run slowly.
 */
const PROMISED_SHARE = 0.8;

/** Checks that the store does not revoke leases early. */
export class LeaseOracle {
  readonly #held = new Map<number, { readonly lease: KvLease; readonly clock: Clock }>();
  readonly #revoked = new Set<number>();
  readonly #cover: (name: "leases gone") => void;

  constructor(cover: (name: "leases gone") => void) {
    this.#cover = cover;
  }

  holds(lease: KvLease, clock: Clock): void {
    this.#held.set(lease.id, { lease, clock });
  }

  /** Records a revocation. @throws If the holder was entitled to more time. */
  revoked(id: number): void {
    if (this.#revoked.has(id)) return;
    this.#revoked.add(id);
    const { lease, clock } = this.#held.get(id) ?? {};
    if (!lease || !clock) return;
    const hasEnded = lease.lost.aborted;
    this.#cover("leases gone");
    const sentAtMs = lease.validUntilMs - lease.ttlSeconds * 1_000;
    const givenMs = clock.now() - sentAtMs;
    if (hasEnded || givenMs >= PROMISED_SHARE * lease.ttlSeconds * 1_000) return;
    throw new Error(`lease ${id} of ${lease.ttlSeconds} s ended ${givenMs} ms after its renewal`);
  }
}
