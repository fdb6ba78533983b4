import type { Clock } from "@quorate/runtime";
import { KvError } from "../../kv-error.ts";
import type { Reply, RenewalResult, Request } from "../../protocol/protocol.ts";
import type { Task } from "../attempts.ts";
import type { ClientLease } from "./client-lease.ts";

/** The result of a keep-alive, and the time at which its successful attempt was sent. */
interface KeepAliveResult {
  readonly leases: readonly ClientLease[];
  readonly renewals: readonly RenewalResult[];
  readonly sentAtMs: number;
}

export interface KeepAliveTaskOptions {
  /** Timeout for one attempt, in ms. Applies if it is shorter than the client's. */
  readonly maxAttemptMs: number;
  /** Whether to retry while a lease is expired but not yet revoked. */
  readonly retriesExpired: boolean;
}

/** Renews several leases in one request. Each attempt calls `due` to select them. */
export class KeepAliveTask implements Task<KeepAliveResult> {
  readonly maxAttemptMs: number;
  readonly #retriesExpired: boolean;
  readonly #due: () => readonly ClientLease[];
  readonly #clock: Clock;
  #leases: readonly ClientLease[] = [];
  #sentAtMs = 0;

  constructor(
    due: () => readonly ClientLease[],
    clock: Clock,
    { maxAttemptMs, retriesExpired }: KeepAliveTaskOptions,
  ) {
    this.#due = due;
    this.#clock = clock;
    this.maxAttemptMs = maxAttemptMs;
    this.#retriesExpired = retriesExpired;
  }

  request(timeoutMs: number): Request {
    this.#leases = this.#due();
    this.#sentAtMs = this.#clock.now();
    return { kind: "keep-alive", timeoutMs, leases: this.#leases.map(({ id }) => id) };
  }

  onReply(reply: Reply): KeepAliveResult | undefined {
    if (reply.kind !== "kept" || reply.renewals.length !== this.#leases.length) return undefined;
    const { renewals } = reply;
    if (this.#retriesExpired && renewals.includes("expired")) return undefined;
    return { leases: this.#leases, renewals, sentAtMs: this.#sentAtMs };
  }

  onError(): undefined {}
}

/** Applies the result of a keep-alive to its leases. */
export function settle({ leases, renewals, sentAtMs }: KeepAliveResult): void {
  for (const [at, lease] of leases.entries()) {
    const renewal = renewals[at]!;
    if (typeof renewal === "number") lease.renewed(sentAtMs);
    else if (renewal === "not-found") lease.lose(leaseNotFound(lease.id));
    // `expired` is not final: if the leader changes before the revocation is committed, the lease
    // gets its full TTL again. The client's own expiry timer decides when it is lost.
  }
}

export function leaseNotFound(id: number): KvError {
  return new KvError("lease-not-found", `lease ${id} not found: it was revoked or has expired`);
}
