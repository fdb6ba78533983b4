import type { HeldLock, LockLost, LossCause } from "@quorate/distributed-lock";
import type { Clock } from "@quorate/runtime";
import {
  History,
  type MutexInput,
  type MutexOutput,
  type Operation,
  type OperationHandle,
} from "@quorate/simulation/checker";

type Held = Pick<HeldLock, "name" | "token" | "isValid" | "validUntil" | "signal">;

/**
 * Records lock operations for the model of a mutex with fencing tokens. All clients time their
 * locks on one clock. A lock therefore counts as held until its holder should know that it is lost,
 * not just until another client acquires it. `expire` is recorded at that time, before later
 * events.
 */
export class LockHistory {
  readonly losses: Record<LossCause, number> = { unreachable: 0, expired: 0, revoked: 0 };
  readonly violations: string[] = [];
  readonly #history: History<MutexInput, MutexOutput>;
  readonly #clock: Pick<Clock, "now">;
  /** Maps each held lock to the latest time until which it was guaranteed to be valid. */
  readonly #held = new Map<Held, number>();

  constructor(now: () => number, clock: Pick<Clock, "now">) {
    this.#history = new History({}, { now });
    this.#clock = clock;
  }

  get operations(): readonly Operation<MutexInput, MutexOutput>[] {
    return this.#history.operations;
  }

  invokeAcquire(client: string, lock: string): OperationHandle {
    return this.#history.invoke(client, { op: "acquire", key: lock });
  }

  completeAcquire(handle: OperationHandle, held: Held): void {
    this.pollLocks();
    this.#history.complete(handle, Number(held.token));
    this.#held.set(held, held.validUntil);
  }

  /** Records that the client stopped waiting and definitely never held the lock. */
  failAcquire(handle: OperationHandle): void {
    this.#history.fail(handle);
  }

  /** Records the start of a write to the protected resource with this lock's token. */
  invokeUse(client: string, { name, token }: Held): OperationHandle {
    this.pollLocks();
    return this.#history.invoke(client, { op: "use", key: name, value: Number(token) });
  }

  /**
   * Records a write's outcome. `refused` means that it failed the fencing check, and `rejected`
   * that it never reached the protected resource.
   */
  completeUse(use: OperationHandle, outcome: "accepted" | "refused" | "rejected"): void {
    this.pollLocks();
    if (outcome === "rejected") this.#history.fail(use);
    else this.#history.complete(use, outcome === "accepted");
  }

  /** Records the start of a release. Returns undefined if the lock is already lost. */
  invokeRelease(client: string, held: Held): OperationHandle | undefined {
    this.pollLocks();
    if (!this.#held.delete(held)) return undefined;
    return this.#history.invoke(client, {
      op: "release",
      key: held.name,
      value: Number(held.token),
    });
  }

  /** Records that a release has completed: the lock was released, or had already been lost. */
  completeRelease(release: OperationHandle): void {
    this.#history.complete(release);
  }

  /** Records that the holder disconnected without releasing the lock. */
  abandon(held: Held): void {
    if (this.#held.delete(held)) this.#invokeExpire(held);
  }

  /** Records the loss of locks that are no longer valid, and updates the others' deadlines. */
  pollLocks(): void {
    for (const [held, validUntilMs] of this.#held) {
      if (held.isValid) this.#held.set(held, Math.max(validUntilMs, held.validUntil));
      else this.#recordLoss(held, validUntilMs);
    }
  }

  #recordLoss(held: Held, validUntilMs: number): void {
    this.#held.delete(held);
    const { cause } = held.signal.reason as LockLost;
    this.losses[cause]++;
    const leftMs = Math.round(validUntilMs - this.#clock.now());
    if (cause === "expired" && leftMs > 0) {
      const label = `${held.name}, token ${held.token}`;
      this.violations.push(`${label}: the store expired its session ${leftMs} ms too early`);
    }
    this.#invokeExpire(held);
  }

  #invokeExpire({ name, token }: Held): void {
    const value = Number(token);
    this.#history.invoke(`session of ${token}`, { op: "expire", key: name, value });
  }
}
