import { emitWarning } from "@quorate/runtime/internal";
import type { Guarantees } from "../store/guarantees.ts";
import { StoreError } from "../store/store-error.ts";

/** How the store reacts to a server that can evict keys. See `RedisStoreOptions.eviction`. */
export type EvictionMode = "warn" | "reject" | "allow";

const GUARANTEES: Guarantees = { fencing: false, fifo: true, quorum: false, clockDependent: true };

/** Tracks the server's eviction policy, which is read each time a session is opened. */
export class EvictionCheck {
  readonly mode: EvictionMode;
  #policy = "noeviction";
  #guarantees = GUARANTEES;

  constructor(mode: EvictionMode) {
    this.mode = mode;
  }

  get guarantees(): Guarantees {
    return this.#guarantees;
  }

  /** Records the policy. If it is unsafe, throws or warns as `mode` specifies. */
  observe(policy: string): void {
    const hasChanged = policy !== this.#policy;
    this.#policy = policy;
    if (policy === "noeviction") {
      this.#guarantees = GUARANTEES;
      return;
    }
    const caveat = describeRisk(policy);
    this.#guarantees = { ...GUARANTEES, caveat };
    if (this.mode === "reject") throw new StoreError("unsupported", caveat);
    if (this.mode === "allow" || !hasChanged) return;
    emitWarning(
      "QUORATE_REDIS_EVICTION",
      `${caveat}. Pass eviction: "reject" to createRedisStore to make this an error, or ` +
        `eviction: "allow" to accept the risk.`,
    );
  }
}

function describeRisk(policy: string): string {
  const risk = "evict a held lock when it runs out of memory, which lets a second holder in";
  return policy === "unknown"
    ? `Redis may ${risk}: its maxmemory-policy could not be read. Allow the INFO command, and ` +
        "make sure that the policy is noeviction"
    : `Redis can ${risk}: its maxmemory-policy is ${policy}. Set it to noeviction, or store the ` +
        "locks on another server";
}
