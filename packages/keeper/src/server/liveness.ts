/** Bounds of the time for which a request or a renewal waits for the other nodes. */
const MIN_WAIT_MS = 1_000;
const MAX_WAIT_MS = 5_000;

/** Whether the last confirmed renewal was requested after all of the client's requests arrived. */
type Activity =
  | { readonly kind: "renewed" }
  /** The times are the arrivals of the first and the last request that no renewal covers. */
  | { readonly kind: "unrenewed"; readonly firstMs: number; lastMs: number };

const RENEWED: Activity = { kind: "renewed" };

/**
 * The timing rules of one connection. A renewal restarts the session's timeout at the leader. It
 * counts from the time at which this node requested it, once the leader has confirmed it. With the
 * session timeout T:
 *
 * | time since                          | limit | consequence                                       |
 * | ----------------------------------- | ----- | ------------------------------------------------- |
 * | the last renewal                    | T / 6 | An active client's session is renewed             |
 * | the last renewal                    | T / 3 | Responses wait for the next renewal               |
 * | the last response                   | T / 2 | A client behind a backlog is sent a ping response |
 * | a request or renewal began to wait  | T / 2 | The connection has stalled, and is closed         |
 *
 * `busyAtMs` is the time at which this node last applied a full batch of its own writes. It shows
 * that the node has a backlog, and is not cut off.
 */
export class Liveness {
  /** The session timeout that the client was granted. 0 before the handshake. */
  timeoutMs = 0;
  #activity: Activity = RENEWED;
  /** When the last confirmed renewal was requested. */
  #renewedAtMs = -Infinity;
  /** When the client last started to wait, or was sent a response, or moved up in a backlog. */
  #progressAtMs = -Infinity;
  #respondedAtMs = -Infinity;

  /** Records that the client is alive, so that its session must be renewed. */
  recordActivity(nowMs: number): void {
    if (this.#activity.kind === "unrenewed") this.#activity.lastMs = nowMs;
    else this.#activity = { kind: "unrenewed", firstMs: nowMs, lastMs: nowMs };
  }

  /** Restarts the time for which the client has waited. */
  recordProgress(atMs: number): void {
    this.#progressAtMs = Math.max(this.#progressAtMs, atMs);
  }

  recordResponse(nowMs: number): void {
    this.#respondedAtMs = nowMs;
    this.recordProgress(nowMs);
  }

  /** Returns false if a later renewal has already been confirmed. */
  recordRenewal(requestedAtMs: number): boolean {
    if (requestedAtMs < this.#renewedAtMs) return false;
    this.#renewedAtMs = requestedAtMs;
    const activity = this.#activity;
    this.#activity =
      activity.kind === "unrenewed" && activity.lastMs > requestedAtMs
        ? { kind: "unrenewed", firstMs: requestedAtMs, lastMs: activity.lastMs }
        : RENEWED;
    return true;
  }

  /** The time from which the session needs a renewal. Infinity while the client is silent. */
  get renewalDueAtMs(): number {
    if (this.#activity.kind === "renewed") return Infinity;
    return Math.max(this.#activity.firstMs, this.#renewedAtMs + this.timeoutMs / 6);
  }

  /**
   * A client trusts its session for two thirds of the timeout after a response. A response therefore
   * needs a renewal from within the last third.
   */
  mayRespond(nowMs: number): boolean {
    return nowMs - this.#renewedAtMs < this.timeoutMs / 3;
  }

  /** Whether a client that waits behind a backlog needs a response, or it would disconnect. */
  needsPingResponse(nowMs: number, busyAtMs: number): boolean {
    return busyAtMs > this.#respondedAtMs && nowMs - this.#respondedAtMs >= this.timeoutMs / 2;
  }

  /**
   * Whether a request or a renewal has waited so long that this node may have no quorum.
   *
   * @param isClientWaiting Whether the client awaits a response.
   */
  hasStalled(nowMs: number, isClientWaiting: boolean, busyAtMs: number): boolean {
    const sinceMs = Math.min(this.renewalDueAtMs, isClientWaiting ? this.#progressAtMs : Infinity);
    const waitedMs = nowMs - sinceMs;
    // While the node's writes commit, it has a quorum, and a renewal only waits behind them.
    const unexplainedMs = nowMs - Math.max(sinceMs, busyAtMs);
    return waitedMs > Math.max(this.timeoutMs / 2, MIN_WAIT_MS) || unexplainedMs > MAX_WAIT_MS;
  }
}
