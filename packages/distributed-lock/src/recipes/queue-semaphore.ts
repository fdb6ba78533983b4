import { is, type OptionRules } from "@quorate/runtime/options/internal";
import type { AcquireOptions, WaitOptions } from "../acquire/acquire-options.ts";
import type { Acquirer } from "../acquire/acquirer.ts";
import type { LockRequest } from "../acquire/acquisition.ts";
import { countPermitHolders, decodePermits, permitsPrefix } from "../core/admission.ts";
import { ACQUIRE_RULES, checkMetadata, WAIT_RULES } from "../options.ts";
import type { Contender } from "../store/coordination-store.ts";
import type { LockContender, PermitOptions, Semaphore } from "./lock.ts";
import { QueueLock } from "./queue-lock.ts";

/** A semaphore. Each caller is one contender, whose metadata records how many permits it takes. */
export class QueueSemaphore extends QueueLock implements Semaphore {
  protected override readonly tryRules: OptionRules<AcquireOptions & PermitOptions>;
  protected override readonly waitRules: OptionRules<WaitOptions & PermitOptions>;
  readonly #total: number;

  constructor(acquirer: Acquirer, name: string, total: number) {
    super(acquirer, name, "semaphore");
    const permits = is.integer({ min: 1, max: total });
    this.tryRules = { ...ACQUIRE_RULES, permits };
    this.waitRules = { ...WAIT_RULES, permits };
    this.#total = total;
  }

  protected override toRequest(
    { permits = 1, metadata = this.defaultMetadata }: AcquireOptions & PermitOptions,
    waitMs: number,
  ): LockRequest {
    const prefix = permitsPrefix(permits, metadata);
    checkMetadata(metadata, prefix.length);
    return {
      kind: this.kind,
      queue: this.name,
      role: "exclusive",
      totalPermits: this.#total,
      metadata: prefix + metadata,
      waitMs,
    };
  }

  protected override countHolders(contenders: readonly Contender[]): number {
    return countPermitHolders(contenders, this.#total);
  }

  protected override describe(contender: Contender, holds: boolean): LockContender {
    return { ...super.describe(contender, holds), ...decodePermits(contender.metadata) };
  }
}
