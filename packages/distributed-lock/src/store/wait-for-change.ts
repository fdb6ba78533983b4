import { boundedCall, type CallBounds } from "./bounded-call.ts";

/** A condition on the server to wait for. Its notifications may be lost, so it is also polled. */
export interface ChangeWait {
  /**
   * Subscribes `wake` to notifications. Resolves with a function that unsubscribes, once the
   * subscription is active.
   */
  listen(wake: () => void): Promise<() => void>;
  /**
   * Checks the condition. Returns `over` if it holds, and otherwise the number of milliseconds
   * after which it may hold without a notification.
   */
  look(): Promise<"over" | number>;
}

export interface ChangeWaitBounds extends CallBounds {
  /** Maximum time between two checks, in milliseconds. */
  readonly pollMs: number;
  /** Aborts the wait, like `signal`, when the store closes. */
  readonly closing: AbortSignal;
}

/**
 * Resolves when the condition holds or a notification arrives. Subscribes before the first check,
 * so that no change is missed in between, and then polls.
 */
export async function waitForChange(bounds: ChangeWaitBounds, wait: ChangeWait): Promise<void> {
  const { clock, signal, closing, pollMs } = bounds;
  const latch = new Latch();
  const wake = (): void => latch.notify();
  signal?.addEventListener("abort", wake);
  closing.addEventListener("abort", wake);
  const throwIfAborted = (): void => {
    signal?.throwIfAborted();
    closing.throwIfAborted();
  };
  let listening: Promise<() => void> | undefined;
  try {
    await boundedCall(bounds, () => (listening = wait.listen(wake)));
    for (;;) {
      throwIfAborted();
      const recheckMs = await wait.look();
      if (recheckMs === "over") return;
      const timer = clock.setTimer(Math.min(recheckMs, pollMs), () => latch.timeOut());
      const isWoken = await latch.next();
      timer.cancel();
      throwIfAborted();
      if (isWoken) return;
    }
  } catch (error) {
    // The abort may be what made the request fail, so its reason takes precedence.
    throwIfAborted();
    throw error;
  } finally {
    signal?.removeEventListener("abort", wake);
    closing.removeEventListener("abort", wake);
    // Unsubscribe even if the subscription completes after the wait was aborted.
    listening?.then(
      (stopListening) => stopListening(),
      () => {},
    );
  }
}

/** Latches a notification, so that one that arrives during a check is not lost. */
class Latch {
  #isNotified = false;
  #resume: (isWoken: boolean) => void = () => {};

  notify(): void {
    this.#isNotified = true;
    this.#resume(true);
  }

  timeOut(): void {
    this.#resume(false);
  }

  async next(): Promise<boolean> {
    if (this.#isNotified) return true;
    return new Promise<boolean>((resolve) => (this.#resume = resolve));
  }
}
