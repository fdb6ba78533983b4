import type { Timer } from "@quorate/runtime";
import { TransactionsError } from "../transactions-error.ts";
import type { SagaEnvironment } from "./saga-environment.ts";
import { describeSaga, type OpenRecord, SagaJournal, type SagaRef } from "./saga-journal.ts";

/** Renewals within `overdueMs`, so that a claim survives the loss of two of them. */
const RENEWALS_PER_EXPIRY = 3;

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
  #heldAtMs: number;
  #renewal: Promise<void> | undefined;
  #timer: Timer | undefined;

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
    this.#schedule();
    try {
      return await work();
    } finally {
      this.#timer?.cancel();
      this.#timer = undefined;
    }
  }

  /** Writes the next claim, or aborts `signal` if another process has. Tries once. */
  renew(): Promise<void> {
    return (this.#renewal ??= this.#writeNext().finally(() => (this.#renewal = undefined)));
  }

  #schedule(): void {
    const { clock, overdueMs } = this.#environment;
    this.#timer = clock.setTimer(overdueMs / RENEWALS_PER_EXPIRY, () => {
      if (this.signal.aborted) return;
      this.#schedule();
      if (!this.#renewal) this.renew().catch((error: unknown) => this.#environment.report(error));
    });
  }

  async #writeNext(): Promise<void> {
    const startedMs = this.#environment.clock.now();
    const number = this.#nextNumber;
    if (!(await this.#journal.recordClaim(number, this.owner))) return this.#lose();
    // Old claims are removed, so a paused process can write a number that was used before.
    const claims = await this.#journal.listClaims();
    if (claims.some((claim) => claim.number > number)) return this.#lose();
    if (!this.isFresh && !(await this.#isStillOpen())) return this.#lose();
    this.#nextNumber++;
    this.#heldAtMs = startedMs;
    for (const claim of claims) {
      if (claim.number < number) await this.#journal.removeClaim(claim.number);
    }
  }

  async #isStillOpen(): Promise<boolean> {
    if (await this.#journal.findEnd()) return false;
    const open = await this.#journal.findOpen();
    return open !== undefined && open.owner === this.#open.owner;
  }

  #lose(): void {
    const message = `another process has taken over ${describeSaga(this.#journal.ref)}`;
    this.#lost.abort(new TransactionsError("conflict", message));
  }
}
