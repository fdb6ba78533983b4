import type { Timer } from "@quorate/runtime";
import { outsideTraces } from "@quorate/runtime/tracing/internal";
import { TransactionsError } from "../transactions-error.ts";
import type { SagaEnvironment } from "./saga-environment.ts";
import { describeSaga, type OpenRecord, SagaJournal, type SagaRef } from "./saga-journal.ts";

/** Renewals within `overdueMs`, so that a claim survives the loss of two of them. */
const RENEWALS_PER_EXPIRY = 3;
/**
 * Number of recent claims that stay in the store. After a takeover, the number that the previous
 * holder would write next therefore stays taken until that holder's claim has expired. While its
 * claim is fresh, its write fails, so it detects the takeover without a read.
 */
const RETAINED_CLAIMS = RENEWALS_PER_EXPIRY;

/**
 * A lease on a saga. Claims are numbered records, and the process that writes the next number holds
 * the saga. A claim only avoids duplicate work; safety comes from the step records.
 */
export class SagaClaim {
  readonly owner: string = crypto.randomUUID();
  readonly #environment: SagaEnvironment;
  readonly #journal: SagaJournal;
  readonly #open: OpenRecord;
  readonly #lost = new AbortController();
  #nextNumber: number;
  /** When this process started to write its newest claim, or -Infinity if it has none yet. */
  #heldAtMs: number;
  #renewal: Promise<void> | undefined;
  #timer: Timer | undefined;
  #unhold: (() => void) | undefined;

  /**
   * @param last The newest claim. `heldAtMs` is the time at which this process started to write it,
   * and is absent if another process did.
   */
  constructor(
    environment: SagaEnvironment,
    ref: SagaRef,
    open: OpenRecord,
    last: { readonly number: number; readonly heldAtMs?: number },
  ) {
    this.#environment = environment;
    this.#journal = new SagaJournal(ref, environment.decisions);
    this.#open = open;
    this.#nextNumber = last.number + 1;
    this.#heldAtMs = last.heldAtMs ?? -Infinity;
  }

  /** Aborts when another process has taken the saga over or ended it. */
  get signal(): AbortSignal {
    return this.#lost.signal;
  }

  /** Whether the last renewal is so recent that the claim cannot have expired. */
  get isFresh(): boolean {
    return this.#environment.clock.now() - this.#heldAtMs < this.#environment.overdueMs;
  }

  /** Renews the claim periodically while `work` runs. */
  async holdDuring<T>(work: () => Promise<T>): Promise<T> {
    this.#unhold = this.#environment.hold(this.#journal.ref);
    this.#schedule();
    try {
      return await work();
    } finally {
      this.#stopHolding();
    }
  }

  /** Writes the next claim, or aborts `signal` if another process has. Tries once. */
  renew(): Promise<void> {
    return (this.#renewal ??= this.#writeNext().finally(() => (this.#renewal = undefined)));
  }

  /** Lets another process continue before the claim expires. Call it after `holdDuring`. */
  async release(): Promise<void> {
    await this.#renewal?.catch(() => {}); // Its caller reports a failure.
    if (!this.signal.aborted) await this.#journal.recordRelease(this.#nextNumber - 1);
  }

  #schedule(): void {
    const { clock, overdueMs } = this.#environment;
    this.#timer = clock.setTimer(overdueMs / RENEWALS_PER_EXPIRY, () => {
      this.#schedule();
      if (this.#renewal) return;
      outsideTraces(() => this.renew()).catch((error: unknown) => {
        if (this.#environment.stopped.aborted) this.#stopHolding();
        else this.#environment.report(error);
      });
    });
  }

  #stopHolding(): void {
    this.#timer?.cancel();
    this.#unhold?.();
  }

  async #writeNext(): Promise<void> {
    const startedMs = this.#environment.clock.now();
    const number = this.#nextNumber;
    if (!(await this.#journal.recordClaim(number, this.owner))) return this.#lose();
    const newestObsolete = number - RETAINED_CLAIMS;
    let stored = newestObsolete > 0 ? [newestObsolete] : [];
    if (!this.isFresh) {
      // Old claims are removed, so a paused process can write a number that was used before.
      stored = (await this.#journal.listClaims()).map((claim) => claim.number);
      if (stored.some((each) => each > number) || !(await this.#isStillOpen())) return this.#lose();
    }
    this.#nextNumber++;
    this.#heldAtMs = startedMs;
    for (const each of stored) {
      if (each <= newestObsolete) await this.#journal.removeClaim(each);
    }
  }

  async #isStillOpen(): Promise<boolean> {
    if (await this.#journal.findEnd()) return false;
    const open = await this.#journal.findOpen();
    return open !== undefined && open.owner === this.#open.owner;
  }

  #lose(): void {
    const message = `another process has taken over ${describeSaga(this.#journal.ref)}`;
    this.#stopHolding();
    this.#lost.abort(new TransactionsError("conflict", message));
  }
}
