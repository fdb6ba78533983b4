import { requireWithinLimit } from "../state/engine-limits.ts";
import type { Size } from "../state/state-size.ts";
import { refusal } from "./refusal.ts";

/** The quota of a cluster, which is the lowest of its members. */
export interface Quota {
  readonly bytes: number;
  /** The member that has this quota. */
  readonly member: string;
}

/** Admits the calls of one round for as long as the state stays within its quota. */
export class Allowance {
  readonly #used: Size;
  readonly #quota: Quota;

  /** Keeps `used`, and changes it. */
  constructor(used: Size, quota: Quota) {
    this.#used = used;
    this.#quota = quota;
  }

  /**
   * @param keyBytes The size of the call's idempotency key. It never keeps a call from deleting.
   * @throws {ReplicationError} `no-space`, `too-large`; never for a call that adds nothing.
   */
  admit(change: Size, keyBytes = 0): void {
    const used = this.#used;
    const growth = { bytes: change.bytes + keyBytes, objects: change.objects };
    if (growth.objects > 0) requireWithinLimit("state", used.objects + growth.objects);
    if (change.bytes >= 0 && growth.bytes > 0 && used.bytes + growth.bytes > this.#quota.bytes) {
      const problem = `this call would add ${growth.bytes} bytes, but ${describeUse(used.bytes, this.#quota)}`;
      throw refusal("no-space", problem);
    }
    used.add(change).bytes += keyBytes;
  }
}

export function describeUse(usedBytes: number, { bytes, member }: Quota): string {
  const megabytes = (count: number): string => `${(count / 2 ** 20).toFixed(1)} MiB`;
  return (
    `the state uses ${megabytes(usedBytes)} of its quota of ${megabytes(bytes)}, which is that of ` +
    `the member ${member}; delete data, or give the members a larger heap ` +
    "(--max-old-space-size) or quotaBytes. Timers count too, and idempotency keys until keyRetentionMs is over"
  );
}
