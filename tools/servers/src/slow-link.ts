import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Server, type Socket } from "node:net";
import { setImmediate as turn } from "node:timers/promises";
import type { VirtualClock } from "@quorate/runtime/testing";

const STEP_MS = 20;
/** Iterations of the event loop in which a chunk and its reply cross the loopback interface. */
const TURNS_PER_STEP = 4;

/** Connections with the same medium divide their bandwidth among those that have bytes to carry. */
type Medium = () => string | undefined;

/**
 * A TCP proxy on loopback whose bandwidth is measured in virtual time. It buffers without limit, so
 * a sender's socket shows no backpressure.
 */
export class SlowLink implements Disposable {
  /** The bandwidth in each direction. At 0, the peers appear frozen. */
  bytesPerSecond: number;
  bytesCarried = 0;
  readonly #clock: VirtualClock;
  readonly #servers: Server[] = [];
  readonly #queues = new Map<Socket, { chunks: Buffer[]; rate: () => number; medium: Medium }>();

  constructor(clock: VirtualClock, bytesPerSecond: number) {
    this.#clock = clock;
    this.bytesPerSecond = bytesPerSecond;
  }

  /**
   * Resolves to an address at which the link leads to this local port.
   *
   * @param rate The bandwidth of each connection to that address.
   */
  async open(
    port: number,
    rate: () => number = () => this.bytesPerSecond,
    medium: Medium = () => undefined,
  ): Promise<string> {
    const server = createServer({ noDelay: true }, (near) => {
      const far = connect({ host: "127.0.0.1", port, noDelay: true });
      this.#forward(near, far, rate, medium);
      this.#forward(far, near, rate, medium);
    });
    this.#servers.push(server);
    await once(server.listen(0, "127.0.0.1"), "listening");
    return `127.0.0.1:${(server.address() as AddressInfo).port}`;
  }

  /** Advances the clock and carries bytes until `work` settles. */
  async until<T>(work: Promise<T>): Promise<T> {
    const progress = { isSettled: false };
    void Promise.allSettled([work]).then(() => (progress.isSettled = true));
    while (!progress.isSettled) {
      const busy = [...this.#queues].filter(([, { chunks }]) => chunks.length > 0);
      for (const [to, { chunks, rate, medium }] of busy) {
        const sharers =
          medium() === undefined
            ? 1
            : busy.filter(([, other]) => other.medium() === medium()).length;
        this.#carry(chunks, to, rate() / sharers);
      }
      for (let at = 0; at < TURNS_PER_STEP; at++) await turn();
      await this.#clock.advance(STEP_MS);
    }
    return work;
  }

  [Symbol.dispose](): void {
    for (const server of this.#servers) server.close();
    for (const socket of this.#queues.keys()) socket.destroy();
  }

  #forward(from: Socket, to: Socket, rate: () => number, medium: Medium): void {
    const queue: Buffer[] = [];
    this.#queues.set(to, { chunks: queue, rate, medium });
    from.on("data", (chunk: Buffer) => queue.push(chunk));
    from.on("error", () => {}).on("close", () => to.destroy());
  }

  #carry(queue: Buffer[], to: Socket, bytesPerSecond: number): void {
    let room = Math.ceil((bytesPerSecond * STEP_MS) / 1_000);
    while (room > 0 && queue.length > 0) {
      const chunk = queue.shift()!;
      if (chunk.length > room) queue.unshift(chunk.subarray(room));
      to.write(chunk.subarray(0, room));
      this.bytesCarried += Math.min(room, chunk.length);
      room -= chunk.length;
    }
  }
}
