import type { Guarantees } from "../store/guarantees.ts";
import { StoreError } from "../store/store-error.ts";

/** How the store reacts to a server that can evict keys. See `RedisStoreOptions.eviction`. */
export type EvictionMode = "reject" | "allow";

const GUARANTEES: Guarantees = { fencing: false, fifo: true, quorum: false, clockDependent: true };

/** Tracks the server's eviction policy, which is read each time a session is opened. */
export class EvictionCheck {
  readonly mode: EvictionMode;
  #guarantees = GUARANTEES;

  constructor(mode: EvictionMode) {
    this.mode = mode;
  }

  get guarantees(): Guarantees {
    return this.#guarantees;
  }

  /**
   * Records the policy, and throws if it is unsafe and `mode` is `reject`. The `volatile-*` policies
   * are safe, because they evict only keys with a TTL, and none of those decides who holds a lock.
   */
  observe(policy: string): void {
    if (policy === "noeviction" || policy.startsWith("volatile-")) {
      this.#guarantees = GUARANTEES;
      return;
    }
    const caveat = describeRisk(policy);
    this.#guarantees = { ...GUARANTEES, caveat };
    if (this.mode === "allow") return;
    const optOut = 'To accept the risk, pass eviction: "allow" to createRedisStore';
    throw new StoreError("unsupported", `${caveat}. ${optOut}`);
  }
}

function describeRisk(policy: string): string {
  const risk = "evict a held lock when it runs out of memory, which lets a second holder in";
  return policy === "unknown"
    ? `Redis may ${risk}: its maxmemory-policy could not be read. Allow the INFO command`
    : `Redis can ${risk}: its maxmemory-policy is ${policy}. Set it to noeviction or volatile-lru, ` +
        "or store the locks on another server";
}
