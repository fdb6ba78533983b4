import type { Clock, Timer } from "@quorate/runtime";
import { type Transport, TransportError } from "@quorate/transport";
import { type Load, PacketWindow } from "./packet-window.ts";

interface Pending {
  readonly node: string;
  readonly sentMs: number;
  /**
   * The timeout counts from here: `sentMs`, or the last success of an earlier request to `node`.
   */
  sinceMs: number;
}

/**
 * Limits requests without counting the time that they wait behind earlier ones on a slow link. The
 * transport's pings cannot do that alone, because a node with a hung disk responds to them.
 */
export class RequestDeadlines {
  static readonly #shared = new WeakMap<Transport, RequestDeadlines>();
  readonly #clock: Clock;
  /** In the order of sending. */
  readonly #pending = new Set<Pending>();
  /** By node, the duration of its last successful request. */
  readonly #lastMs = new Map<string, number>();
  readonly #windows = new Map<string, PacketWindow>();

  /**
   * Returns the instance for a transport. Clients, restores and repairs that share the transport
   * must share it too, because they wait behind each other's packets.
   */
  static of(transport: Transport | undefined, clock: Clock): RequestDeadlines {
    const found = transport && this.#shared.get(transport);
    const deadlines = found && found.#clock === clock ? found : new RequestDeadlines(clock);
    if (transport) this.#shared.set(transport, deadlines);
    return deadlines;
  }

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** The duration of the node's last request, or the age of a pending one if that is greater. */
  delayMsOf(node: string): number {
    const oldest = [...this.#pending].find((each) => each.node === node);
    return Math.max(this.#lastMs.get(node) ?? 0, oldest ? this.#clock.now() - oldest.sentMs : 0);
  }

  /**
   * Runs `send`, and aborts it after `timeoutMs`. Each success of an earlier request to `node`
   * restarts that time, unless `hasAlternative` reports that another node can take over.
   *
   * @param load The block bytes of the request. With them, it first waits for room in the link's
   *   congestion window.
   */
  async run<T>(
    node: string,
    load: Load | undefined,
    timeoutMs: number,
    hasAlternative: (() => boolean) | undefined,
    send: (signal: AbortSignal) => Promise<T>,
  ): Promise<T> {
    const clock = this.#clock;
    const request = { node, sentMs: clock.now(), sinceMs: clock.now() };
    const controller = new AbortController();
    const check = (): void => {
      const leftMs = request.sinceMs + timeoutMs - clock.now();
      const message = `no response from ${node} within ${timeoutMs} ms`;
      if (leftMs >= 1 && !hasAlternative?.()) timer = clock.setTimer(leftMs, check);
      else controller.abort(new TransportError("timeout", message));
    };
    let timer: Timer = clock.setTimer(timeoutMs, check);
    this.#pending.add(request);
    try {
      const { signal } = controller;
      const response = await (load
        ? this.#windowOf(node).run(load, signal, () => send(signal))
        : send(signal));
      this.#extendAfter(request);
      return response;
    } finally {
      timer.cancel();
      this.#pending.delete(request);
    }
  }

  #windowOf(node: string): PacketWindow {
    if (!this.#windows.has(node)) this.#windows.set(node, new PacketWindow(this.#clock));
    return this.#windows.get(node)!;
  }

  #extendAfter(finished: Pending): void {
    const nowMs = this.#clock.now();
    this.#lastMs.set(finished.node, nowMs - finished.sentMs);
    let isLater = false;
    for (const each of this.#pending) {
      if (isLater && each.node === finished.node) each.sinceMs = nowMs;
      isLater ||= each === finished;
    }
  }
}
