import type { Clock, Timer } from "@quorate/runtime";
import { KvError } from "../../kv-error.ts";
import type { RevokeLeaseResult } from "../../operation-result.ts";
import { CALL_RULES, checkOptions } from "../call-arguments.ts";
import type { CallOptions } from "../client-options.ts";
import type { WriteOutcome } from "../write-outcome.ts";

/**
 * A lease granted to this client. The client counts the TTL from when it *sent* the grant or
 * renewal, so it considers the lease expired before the store does, provided that their clocks run
 * at the same rate. Leave a margin if that matters. A new leader extends all leases, but the client
 * does not rely on that.
 */
export interface KvLease extends AsyncDisposable {
  readonly id: number;
  /** The granted TTL in seconds, which is at least the requested one. */
  readonly ttlSeconds: number;
  /**
   * Aborts when the lease can no longer be relied on. The reason is a `KvError`:
   *
   * - `lease-expired`: no renewal succeeded within the TTL.
   * - `lease-not-found`: the store does not have the lease, or was replaced (`isStoreReplaced`).
   * - `stopped`: `revoke` was called, or the client was stopped.
   *
   * The signal fires late in a paused process, so also check `validUntilMs` before acting.
   */
  readonly lost: AbortSignal;
  /** The time on the client's clock until which the lease is held. Each renewal advances it. */
  readonly validUntilMs: number;
  /**
   * Renews the lease now. Returns its TTL in seconds, counted from when the request was sent.
   *
   * @throws {KvError} `lease-not-found`, `unavailable`, `stopped`, or the reason of `lost`.
   * @throws The signal's reason, if it aborts.
   */
  keepAliveOnce(options?: CallOptions): Promise<number>;
  /** Revokes the lease and deletes its keys. Renewals stop regardless of the outcome. */
  revoke(options?: CallOptions): Promise<WriteOutcome<RevokeLeaseResult>>;
}

/** The client operations that a lease needs. */
export interface LeaseOwner {
  keepAliveOnce(lease: ClientLease, options: CallOptions): Promise<number>;
  revoke(lease: ClientLease, options: CallOptions): Promise<WriteOutcome<RevokeLeaseResult>>;
  /** Called when the lease is lost. */
  remove(lease: ClientLease): void;
}

export class ClientLease implements KvLease {
  readonly id: number;
  readonly ttlSeconds: number;
  readonly #clock: Clock;
  readonly #owner: LeaseOwner;
  readonly #lost = new AbortController();
  #renewedAtMs: number;
  #timer: Timer | undefined;

  /** @param sentAtMs When the grant request was first sent. */
  constructor(
    { id, ttlSeconds }: { readonly id: number; readonly ttlSeconds: number },
    sentAtMs: number,
    owner: LeaseOwner,
    clock: Clock,
  ) {
    this.id = id;
    this.ttlSeconds = ttlSeconds;
    this.#clock = clock;
    this.#owner = owner;
    this.#renewedAtMs = sentAtMs;
    this.#checkExpiry();
  }

  get lost(): AbortSignal {
    return this.#lost.signal;
  }

  get validUntilMs(): number {
    return this.#renewedAtMs + this.ttlSeconds * 1_000;
  }

  /** When the last successful grant or renewal was sent. */
  get renewedAtMs(): number {
    return this.#renewedAtMs;
  }

  /** Restarts the TTL from `sentAtMs`. A lost lease stays lost. */
  renewed(sentAtMs: number): void {
    this.#renewedAtMs = Math.max(this.#renewedAtMs, sentAtMs);
  }

  lose(error: KvError): void {
    this.#timer?.cancel();
    if (this.#lost.signal.aborted) return;
    this.#owner.remove(this);
    this.#lost.abort(error);
  }

  async keepAliveOnce(options?: CallOptions): Promise<number> {
    const call = checkOptions("keepAliveOnce", options, CALL_RULES);
    this.#lost.signal.throwIfAborted();
    return this.#owner.keepAliveOnce(this, call);
  }

  async revoke(options?: CallOptions): Promise<WriteOutcome<RevokeLeaseResult>> {
    const call = checkOptions("revoke", options, CALL_RULES);
    this.lose(new KvError("stopped", `lease ${this.id} was revoked by its owner`));
    return this.#owner.revoke(this, call);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.revoke();
  }

  // The timer is re-armed when it fires, which is cheaper than resetting it at every renewal.
  #checkExpiry(): void {
    const leftMs = this.validUntilMs - this.#clock.now();
    if (leftMs <= 0) {
      const message = `lease ${this.id} could not be renewed within ${this.ttlSeconds} s`;
      return this.lose(new KvError("lease-expired", message));
    }
    this.#timer = this.#clock.setTimer(leftMs, () => this.#checkExpiry());
  }
}
