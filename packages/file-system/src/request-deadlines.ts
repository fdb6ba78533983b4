import type { Clock, Timer } from "@quorate/runtime";
import { TransportError } from "@quorate/transport";

interface Pending {
  readonly node: string;
  sinceMs: number;
}

/**
 * Limits requests without counting the time that they wait behind earlier ones on a slow link. The
 * transport's pings cannot do that alone, because a node with a hung disk responds to them.
 */
export class RequestDeadlines {
  readonly #clock: Clock;
  /** In the order of sending. */
  readonly #pending = new Set<Pending>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Aborts `send` when neither it nor an earlier request to `node` succeeds for `timeoutMs`. */
  async run<T>(
    node: string,
    timeoutMs: number,
    send: (signal: AbortSignal) => Promise<T>,
  ): Promise<T> {
    const clock = this.#clock;
    const request = { node, sinceMs: clock.now() };
    const controller = new AbortController();
    const check = (): void => {
      const leftMs = request.sinceMs + timeoutMs - clock.now();
      const message = `no response from ${node} within ${timeoutMs} ms`;
      if (leftMs >= 1) timer = clock.setTimer(leftMs, check);
      else controller.abort(new TransportError("timeout", message));
    };
    let timer: Timer = clock.setTimer(timeoutMs, check);
    this.#pending.add(request);
    try {
      const response = await send(controller.signal);
      this.#extendAfter(request);
      return response;
    } finally {
      timer.cancel();
      this.#pending.delete(request);
    }
  }

  #extendAfter(finished: Pending): void {
    const nowMs = this.#clock.now();
    let isLater = false;
    for (const each of this.#pending) {
      if (isLater && each.node === finished.node) each.sinceMs = nowMs;
      isLater ||= each === finished;
    }
  }
}
