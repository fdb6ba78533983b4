import { type KvClient, KvError, type KvLease } from "@quorate/kv";
import { integerBetween, type Random, systemClock } from "@quorate/runtime";
import { pause } from "../pause.ts";

const HOLDERS = 3;
const TTL_SECONDS = 3;
const HELD_MS = { min: 1_000, max: 15_000 };
const POLL_INTERVAL_MS = 500;
const RETRY_MS = 200;

/** The result of the lease check. */
export interface LeasesResult {
  readonly granted: number;
  /** Leases that were not renewed in time. The client knows, so this is not a violation. */
  readonly unrenewed: number;
  /** Cases in which a lease or its keys disappeared before the time promised to the client. */
  readonly violations: readonly string[];
}

/** Holds leases that the client renews automatically, each with one attached key. */
export class LeaseHolders {
  readonly #random: Random;
  #granted = 0;
  #unrenewed = 0;
  readonly #violations: string[] = [];

  constructor(random: Random) {
    this.#random = random;
  }

  get result(): LeasesResult {
    const violations = [...this.#violations];
    return { granted: this.#granted, unrenewed: this.#unrenewed, violations };
  }

  async run(kv: KvClient, signal: AbortSignal): Promise<void> {
    await Promise.all(Array.from({ length: HOLDERS }, () => this.#runHolder(kv, signal)));
  }

  async #runHolder(kv: KvClient, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      const lease = await tryGrantLease(kv, signal);
      if (lease) await this.#hold(kv, lease, signal);
      else await pause(RETRY_MS, signal);
    }
  }

  async #hold(kv: KvClient, lease: KvLease, signal: AbortSignal): Promise<void> {
    this.#granted++;
    lease.lost.addEventListener("abort", () => this.#onLost(lease));
    const key = `leased/${lease.id}`;
    const outcome = await kv.put(key, "held", { lease: lease.id });
    if (outcome.kind === "rejected" && outcome.reason === "lease-not-found") {
      this.#onMissing(lease, "the lease");
    }
    const heldMs = integerBetween(this.#random, HELD_MS.min, HELD_MS.max);
    const untilMs = systemClock.now() + heldMs;
    while (!signal.aborted && !lease.lost.aborted && systemClock.now() < untilMs) {
      await pause(POLL_INTERVAL_MS, signal);
      if (outcome.kind === "committed") await this.#checkKey(kv, lease, key);
    }
    await lease.revoke();
  }

  async #checkKey(kv: KvClient, lease: KvLease, key: string): Promise<void> {
    try {
      if (!(await kv.get(key))) this.#onMissing(lease, "its key");
    } catch (error) {
      ignoreExpectedError(error);
    }
  }

  #onLost(lease: KvLease): void {
    const { code } = lease.lost.reason as KvError;
    if (code === "lease-expired") this.#unrenewed++;
    if (code === "lease-not-found") this.#onMissing(lease, "the lease");
  }

  /**
   * Called when a response shows that the lease or its key is gone. Records a violation if the
   * validity period promised to the client has not yet expired.
   */
  #onMissing({ id, validUntilMs }: KvLease, subject: string): void {
    const leftMs = Math.round(validUntilMs - systemClock.now());
    if (leftMs > 0)
      this.#violations.push(`lease ${id}: ${subject} disappeared ${leftMs} ms too early`);
  }
}

async function tryGrantLease(kv: KvClient, signal: AbortSignal): Promise<KvLease | undefined> {
  try {
    return await kv.grantLease({ ttlSeconds: TTL_SECONDS, signal });
  } catch (error) {
    return signal.aborted ? undefined : ignoreExpectedError(error);
  }
}

/** Ignores errors that an injected fault can cause, and rethrows all others. */
function ignoreExpectedError(error: unknown): undefined {
  const codes = ["unavailable", "unknown", "overloaded"];
  if (error instanceof KvError && codes.includes(error.code)) return undefined;
  throw error;
}
