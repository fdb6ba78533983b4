import { Backoff } from "@quorate/runtime";
import type { Acquirer } from "../acquire/acquirer.ts";
import type { GiveUp } from "../acquire/give-up.ts";
import { pause } from "../ending.ts";
import type { LockError } from "../lock-error.ts";
import { request, STORE_BACKOFF } from "../request.ts";
import type { Contender } from "../store/coordination-store.ts";

/** Watches who is first in a queue, from outside of it. */
export class QueueWatch {
  readonly #acquirer: Acquirer;
  readonly #queue: string;
  readonly #giveUp: GiveUp;
  readonly #over = new AbortController();
  readonly #backoff: Backoff;

  constructor(acquirer: Acquirer, queue: string, giveUp: GiveUp) {
    this.#acquirer = acquirer;
    this.#queue = queue;
    this.#giveUp = giveUp;
    giveUp.addEventListener("abort", () => this.#over.abort(giveUp.reason));
    this.#backoff = new Backoff(STORE_BACKOFF, acquirer.env.random);
  }

  /**
   * The first `limit` contenders; waits for the store.
   *
   * @throws {LockError} `refused`; or the reason of `giveUp`.
   */
  async first(limit: number): Promise<readonly Contender[]> {
    const { store, clock, requestTimeoutMs, onRetry } = this.#acquirer.env;
    for (;;) {
      try {
        const contenders = await request(clock, requestTimeoutMs, this.#giveUp, (call) =>
          store.contenders(this.#queue, limit, call),
        );
        this.#backoff.reset();
        this.#giveUp.failure = undefined;
        return contenders;
      } catch (error) {
        this.#giveUp.throwIfEnded();
        const failure = error as LockError;
        if (failure.code !== "unreachable") throw failure;
        this.#giveUp.failure = failure;
        onRetry(failure, this.#queue);
        await pause(clock, this.#backoff.next(), this.#giveUp);
      }
    }
  }

  /** Until `ref` may be gone, or, without one, until somebody may have joined. */
  async change(ref: string | undefined): Promise<void> {
    const { store, clock } = this.#acquirer.env;
    const call = { signal: this.#over.signal };
    try {
      await (ref === undefined
        ? store.whenJoined(this.#queue, call)
        : store.whenGone(this.#queue, ref, call));
    } catch {
      await pause(clock, this.#backoff.next(), this.#giveUp);
    }
  }
}
