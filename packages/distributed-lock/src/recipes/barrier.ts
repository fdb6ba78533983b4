import type { AcquireOptions, WaitOptions } from "../acquire/acquire-options.ts";
import type { Acquirer } from "../acquire/acquirer.ts";
import type { HeldLock } from "../acquire/held-lock.ts";
import { WAIT } from "../acquire/lock-operations.ts";
import { SIGNAL_RULES, validate, WAIT_RULES } from "../options.ts";
import type { Lock } from "./lock.ts";
import { QueueWatch } from "./queue-watch.ts";

/** A gate that blocks its waiters for as long as any process has it raised. */
export interface Barrier {
  readonly name: string;

  /**
   * Raises the barrier until the returned handle is released or lost. If several callers raise it,
   * it stays raised until the last of them is gone.
   *
   * @throws The errors of `Lock.acquire`.
   */
  raise(options?: AcquireOptions): Promise<HeldLock>;

  /**
   * Resolves once the barrier is not raised.
   *
   * @throws {AcquireTimeout} `waitMs` elapsed.
   * @throws {Aborted} The signal aborted.
   * @throws {LockError} `refused`, `stopped`, `invalid-option`.
   */
  wait(options?: Pick<WaitOptions, "waitMs" | "signal">): Promise<void>;
}

const RULES = { ...SIGNAL_RULES, waitMs: WAIT_RULES.waitMs };

/** Raising the barrier takes a read lock, which never waits because the queue has no writers. */
export class QueueBarrier implements Barrier {
  readonly name: string;
  readonly #acquirer: Acquirer;
  readonly #readLock: Lock;

  constructor(acquirer: Acquirer, readLock: Lock) {
    this.name = readLock.name;
    this.#acquirer = acquirer;
    this.#readLock = readLock;
  }

  raise(options?: AcquireOptions): Promise<HeldLock> {
    return this.#readLock.acquire(options);
  }

  wait(options?: Pick<WaitOptions, "waitMs" | "signal">): Promise<void> {
    return WAIT.trace({ name: this.name, kind: "barrier" }, () => this.#wait(options));
  }

  async #wait(options: Pick<WaitOptions, "waitMs" | "signal"> | undefined): Promise<void> {
    const { waitMs = Infinity, signal } = validate.options("wait", options, RULES);
    using wait = this.#acquirer.startWait(this.name, waitMs, signal);
    const queue = new QueueWatch(this.#acquirer.env, wait);
    for (;;) {
      const first = await queue.first();
      if (!first) return;
      await queue.change(first.ref);
    }
  }
}
