import { type Clock, pause } from "@quorate/runtime";
import { FRAME_BYTES, PACKET_CHUNKS } from "./chunks.ts";

/** The time for which a small request should wait behind packets. The metadata store allows 5 s. */
const TARGET_MS = 1_000;
/** The smallest limit: one full packet, and small ones beside it. */
const MIN_BYTES = 1.5 * PACKET_CHUNKS * FRAME_BYTES;
/** The initial limit where no metadata call can be delayed: half of a transport's default queue. */
const OPEN_BYTES = 32 * 2 ** 20;
/** Maximum growth per round trip, so that a link that passes a short burst is not overrated. */
const MAX_GROWTH = 4;
/** The pause before each probe, while packets wait for room. */
const PROBE_MS = 50;
/** An idle link's latency is measured again after this long. */
const LATENCY_AGE_MS = 10_000;
/** Any more of a round trip is taken for a queue of the node's own packets. */
const MAX_LATENCY_MS = 2_000;

/** Block bytes that cross the link. */
export interface Load {
  readonly bytes: number;
  /** Whether they are in the response, and so reach the link only after the node's disk. */
  readonly isRead: boolean;
  /** Whether metadata calls use other connections, and so never wait behind these bytes. */
  readonly hasOwnConnection: boolean;
  /** Sends a small request that uses no disk. Resolves to whether the node responded. */
  readonly probe: () => Promise<boolean>;
}

interface Packet extends Pick<Load, "bytes" | "isRead"> {
  readonly sentMs: number;
  /** Its own bytes and those ahead of it. */
  readonly queuedBytes: number;
  /** The earliest time at which the bytes can have reached the link. */
  sinceMs: number;
  /** Whether its bytes count toward the limit. */
  isCounted: boolean;
}

/**
 * A congestion window for the block data on the link to one node. It limits the bytes in flight to
 * what the link carries in `TARGET_MS`, plus one packet, because metadata calls and Raft may share
 * the connection and cannot overtake those bytes.
 *
 * A packet's response time includes the node's disk, so a slow disk would look like a slow link.
 * While packets wait for the window, it therefore sends probes, which use no disk. A probe cannot
 * overtake either, so its response shows that the writes sent before it have crossed the link.
 */
export class PacketWindow {
  /** By the function that starts it, each waiting load, in the order of arrival. */
  readonly #waiting = new Map<() => void, Load>();
  /** The packets that are not known to have crossed the link. */
  readonly #inFlight = new Set<Packet>();
  readonly #clock: Clock;
  /** The sum over the packets with `isCounted`. An empty window admits a packet of any size. */
  #bytes = 0;
  #limit = MIN_BYTES;
  #latencyMs = 0;
  #measuredMs = -Infinity;
  #isProbing = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Calls `send` when there is room, unless `signal` aborts first. */
  run<T>(load: Load, signal: AbortSignal, send: () => Promise<T>): Promise<T> {
    if (this.#inFlight.size === 0) this.#restart(load);
    if (this.#waiting.size === 0 && this.#fits(load)) return this.#send(load, send);
    return new Promise((resolve, reject) => {
      const start = (): void => resolve(this.#send(load, send));
      this.#waiting.set(start, load);
      signal.addEventListener("abort", () => this.#waiting.delete(start) && reject(signal.reason));
      if (!this.#isProbing) void this.#probeWhileFull(load);
    });
  }

  /**
   * The link may have changed while it was idle. Sent bytes cannot be recalled, so a shared
   * connection must prove its rate first.
   */
  #restart({ hasOwnConnection, probe }: Load): void {
    this.#limit = hasOwnConnection ? OPEN_BYTES : MIN_BYTES;
    const sentMs = this.#clock.now();
    if (sentMs - this.#measuredMs < LATENCY_AGE_MS) return;
    this.#measuredMs = sentMs;
    void probe().then((hasResponded) => {
      this.#latencyMs = hasResponded ? Math.min(MAX_LATENCY_MS, this.#clock.now() - sentMs) : 0;
    });
  }

  #fits({ bytes }: Load): boolean {
    return this.#bytes === 0 || this.#bytes + bytes <= this.#limit;
  }

  async #send<T>({ bytes, isRead }: Load, send: () => Promise<T>): Promise<T> {
    const sentMs = this.#clock.now();
    const queuedBytes = (this.#bytes += bytes);
    const packet = { bytes, isRead, sentMs, queuedBytes, sinceMs: sentMs, isCounted: true };
    this.#inFlight.add(packet);
    try {
      const response = await send();
      this.#onDelivered(packet, bytes);
      return response;
    } finally {
      this.#inFlight.delete(packet);
      this.#release(packet);
      this.#startWaiting();
    }
  }

  async #probeWhileFull({ probe }: Load): Promise<void> {
    this.#isProbing = true;
    for (;;) {
      await pause(this.#clock, PROBE_MS);
      if (this.#waiting.size === 0) break;
      const ahead = [...this.#inFlight];
      const sentMs = this.#clock.now();
      if (!(await probe())) continue;
      this.#latencyMs = Math.min(this.#latencyMs, this.#clock.now() - sentMs);
      let written = ahead.reduce((sum, { bytes, isRead }) => sum + (isRead ? 0 : bytes), 0);
      for (const packet of ahead) {
        if (!packet.isRead) {
          this.#onDelivered(packet, written);
          written -= packet.bytes;
        } else {
          // It is still at the disk. Its bytes may yet come, so they count for `TARGET_MS`.
          packet.sinceMs = sentMs;
          if (sentMs - packet.sentMs >= TARGET_MS) this.#release(packet);
        }
      }
      this.#startWaiting();
    }
    this.#isProbing = false;
  }

  /**
   * Called when a packet is known to have crossed the link. Scales its share of the limit to what
   * would have taken `TARGET_MS`, so a full window of packets scales the whole limit. The limit
   * grows only while packets are waiting for it.
   *
   * @param bytes The packet's bytes, and those of later packets that have crossed too.
   */
  #onDelivered(packet: Packet, bytes: number): void {
    if (!this.#inFlight.delete(packet)) return;
    const linkMs = Math.max(0, this.#clock.now() - packet.sinceMs - this.#latencyMs);
    const factor = Math.min(this.#waiting.size > 0 ? MAX_GROWTH : 1, TARGET_MS / linkMs);
    // Packets from a shorter queue keep arriving after the limit has reached the link's rate.
    const rate = Math.max(bytes / linkMs, packet.queuedBytes / (linkMs + this.#latencyMs));
    const ceiling = Math.max(this.#limit, rate * (TARGET_MS + this.#latencyMs));
    this.#limit = Math.max(MIN_BYTES, Math.min(ceiling, this.#limit + packet.bytes * (factor - 1)));
    this.#release(packet);
  }

  #release(packet: Packet): void {
    if (packet.isCounted) this.#bytes -= packet.bytes;
    packet.isCounted = false;
  }

  #startWaiting(): void {
    for (const [start, load] of this.#waiting) {
      if (!this.#fits(load)) break;
      this.#waiting.delete(start);
      start();
    }
  }
}
