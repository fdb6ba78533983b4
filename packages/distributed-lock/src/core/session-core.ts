/** The timing parameters of a session. */
export interface SessionTimes {
  /** Time for which locks stay valid after a renewal was sent, in ms. */
  readonly ttlMs: number;
  /** Additional time for which the store retains a session that is not renewed, in ms. */
  readonly lockDelayMs: number;
  /** Maximum difference between the rates of two clocks, as a fraction from 0 to below 1. */
  readonly maxClockDrift: number;
}

/**
 * - `safe`: renewals are being acknowledged.
 * - `jeopardy`: none was acknowledged for two heartbeats. Locks stay valid for one more.
 * - `ended`: the session has ended permanently.
 */
export type SessionState = "safe" | "jeopardy" | "ended";

/** An action for the driver: send a renewal, or report a new state. */
export type SessionEffect = "renew" | "jeopardy" | "safe" | "ended";

const HEARTBEATS_PER_TTL = 3;
/** Renewal interval in jeopardy and after a failed renewal, as a fraction of a heartbeat. */
const RETRY_FRACTION = 0.25;

/**
 * The client's view of a session. A local deadline decides whether it is alive, so it also ends
 * when the store never responds. The deadline counts from when the last acknowledged renewal was
 * sent, because the store starts counting later than that. No response revives an ended session.
 *
 * Sources: C. Gray, D. Cheriton, "Leases", SOSP 1989, §2; M. Burrows, "The Chubby lock service",
 * OSDI 2006, §2.8. Chubby's jeopardy starts at the deadline. Ours starts earlier, as a warning.
 */
export class SessionCore {
  readonly times: SessionTimes;
  #state: SessionState = "safe";
  #cause: "expired" | "unreachable" = "unreachable";
  #grantedMs = 0;
  #heartbeatMs = 0;
  /** The latest time at which a request was sent that the store has acknowledged. */
  #acknowledgedMs = -Infinity;
  #validUntilMs = -Infinity;
  #renewAtMs = 0;

  /** The session was requested at `sentAtMs`, and the store granted it for `grantedMs`. */
  constructor(times: SessionTimes, sentAtMs: number, grantedMs: number) {
    this.times = times;
    this.#acknowledge(sentAtMs, grantedMs);
  }

  get state(): SessionState {
    return this.#state;
  }

  /** The reason the session ended. */
  get cause(): "expired" | "unreachable" {
    return this.#cause;
  }

  /** The time at which the session's locks stop being valid. */
  get validUntilMs(): number {
    return this.#validUntilMs;
  }

  /** Time for which the store retains the session after a renewal, including the lock-delay. */
  get grantedMs(): number {
    return this.#grantedMs;
  }

  /** The time at which `tick` must be called next. */
  get nextMs(): number {
    if (this.#state === "ended") return Infinity;
    const jeopardyMs = this.#state === "safe" ? this.#jeopardyAtMs : Infinity;
    return Math.min(this.#renewAtMs, jeopardyMs, this.#validUntilMs);
  }

  get #jeopardyAtMs(): number {
    return this.#acknowledgedMs + (HEARTBEATS_PER_TTL - 1) * this.#heartbeatMs;
  }

  /** Advances the time. Also call it before acting on any response from the store. */
  tick(nowMs: number): readonly SessionEffect[] {
    if (this.#state === "ended") return [];
    if (nowMs >= this.#validUntilMs) return this.#end("unreachable");
    const effects: SessionEffect[] = [];
    if (this.#state === "safe" && nowMs >= this.#jeopardyAtMs) {
      this.#state = "jeopardy";
      effects.push("jeopardy");
    }
    if (nowMs >= this.#renewAtMs) {
      // Renewals may overlap. An acknowledgement of any of them extends the session.
      const fraction = this.#state === "safe" ? 1 : RETRY_FRACTION;
      this.#renewAtMs = nowMs + fraction * this.#heartbeatMs;
      effects.push("renew");
    }
    return effects;
  }

  /** The renewal that was sent at `sentAtMs` was acknowledged, for `grantedMs`. */
  renewed(sentAtMs: number, grantedMs: number, nowMs: number): readonly SessionEffect[] {
    // A renewal that is due is not sent here, because `#acknowledge` schedules the next one.
    const effects = this.tick(nowMs).filter((effect) => effect !== "renew");
    if (this.#state === "ended") return effects;
    this.#acknowledge(sentAtMs, grantedMs);
    if (this.#state === "safe" || nowMs >= this.#jeopardyAtMs) return effects;
    this.#state = "safe";
    // A jeopardy that both started and ended in this call is not reported.
    return effects.includes("jeopardy") ? [] : ["safe"];
  }

  /** A renewal failed with an unknown outcome. */
  failed(nowMs: number): void {
    const retryAtMs = nowMs + RETRY_FRACTION * this.#heartbeatMs;
    this.#renewAtMs = Math.min(this.#renewAtMs, retryAtMs);
  }

  /** The store reported that the session does not exist. */
  refused(): readonly SessionEffect[] {
    return this.#state === "ended" ? [] : this.#end("expired");
  }

  #end(cause: "expired" | "unreachable"): readonly SessionEffect[] {
    this.#state = "ended";
    this.#cause = cause;
    return ["ended"];
  }

  #acknowledge(sentAtMs: number, grantedMs: number): void {
    const { ttlMs, lockDelayMs, maxClockDrift } = this.times;
    const validForMs = Math.min(ttlMs, grantedMs - lockDelayMs) * (1 - maxClockDrift);
    this.#grantedMs = grantedMs;
    this.#heartbeatMs = validForMs / HEARTBEATS_PER_TTL;
    this.#acknowledgedMs = Math.max(this.#acknowledgedMs, sentAtMs);
    this.#renewAtMs = this.#acknowledgedMs + this.#heartbeatMs;
    this.#validUntilMs = Math.max(this.#validUntilMs, sentAtMs + validForMs);
  }
}
