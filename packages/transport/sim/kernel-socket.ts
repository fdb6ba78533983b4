import type { Random } from "@quorate/runtime";
import type { World } from "./event-loop.ts";

export interface LinkOptions {
  readonly bytesPerMs: number;
  readonly delayMs: number;
  /** The size of each send buffer and each receive buffer. */
  readonly bufferBytes: number;
  /** Linux lets a process read what arrived before a reset, until it writes. Others do not. */
  readonly readsAfterReset: boolean;
  /** Whether a proxy closes both directions when it has forwarded a FIN, as nginx does. */
  readonly closesAtFin?: boolean;
}

/** A segment takes at most this long on the link. */
const SEGMENT_MS = 30;

class ByteQueue {
  bytes = 0;
  readonly #parts: Uint8Array[] = [];

  add(part: Uint8Array): void {
    this.#parts.push(part);
    this.bytes += part.length;
  }

  /** Returns a buffer that shares its memory with no other. */
  take(maxBytes: number): Buffer {
    const taken = Buffer.allocUnsafeSlow(Math.min(maxBytes, this.bytes));
    for (let at = 0; at < taken.length;) {
      const part = this.#parts.shift()!;
      const used = part.subarray(0, taken.length - at);
      taken.set(used, at);
      at += used.length;
      if (used.length < part.length) this.#parts.unshift(part.subarray(used.length));
    }
    this.bytes -= taken.length;
    return taken;
  }
}

/**
 * One end of a TCP connection in its kernel, which works while the process is busy or has exited.
 * System calls take the process's time, which may be ahead of the world's.
 */
export class KernelSocket {
  /** Called when the process may have something to do. */
  onChange: () => void = () => {};
  hasReceivedFin = false;
  isReset = false;
  /** Set after a power loss. The socket then neither sends nor responds. */
  isGone = false;
  readonly #world: World;
  readonly #link: LinkOptions;
  readonly #random: Random;
  readonly #unsent = new ByteQueue();
  #unread = new ByteQueue();
  #peer!: KernelSocket;
  #bufferedBytes = 0;
  /** The free part of the peer's receive buffer. */
  #windowBytes: number;
  #fin: "none" | "queued" | "sent" = "none";
  #isTransmitting = false;
  #isClosed = false;
  /** Whether the proxy has closed its socket to this end. */
  #isOrphaned = false;

  static pair(world: World, link: LinkOptions, random: Random): [KernelSocket, KernelSocket] {
    const near = new KernelSocket(world, link, random);
    const far = new KernelSocket(world, link, random);
    near.#peer = far;
    far.#peer = near;
    return [near, far];
  }

  private constructor(world: World, link: LinkOptions, random: Random) {
    this.#world = world;
    this.#link = link;
    this.#random = random;
    this.#windowBytes = link.bufferBytes;
  }

  get unreadBytes(): number {
    return this.#unread.bytes;
  }

  get roomBytes(): number {
    return this.#link.bufferBytes - this.#bufferedBytes;
  }

  /** Returns the number of bytes that fitted. */
  write(atMs: number, bytes: Uint8Array): number {
    const copy = new Uint8Array(bytes.subarray(0, this.roomBytes));
    this.#bufferedBytes += copy.length;
    this.#world.at(atMs, () => {
      this.#unsent.add(copy);
      this.#transmit();
    });
    return copy.length;
  }

  read(maxBytes: number): Buffer {
    const chunk = this.#unread.take(maxBytes);
    this.#toPeer((peer) => {
      peer.#windowBytes += chunk.length;
      peer.#transmit();
    });
    return chunk;
  }

  shutdown(atMs: number): void {
    this.#world.at(atMs, () => {
      if (this.#fin === "none") this.#fin = "queued";
      this.#transmit();
    });
  }

  /** The kernel still sends what it holds, unless input is unread or arrives later. */
  close(atMs: number): void {
    this.#world.at(atMs, () => {
      this.#isClosed = true;
      if (this.unreadBytes > 0) this.#abort();
    });
    this.shutdown(atMs);
  }

  /** Receives a reset. The other end learns of it only when it sends. */
  reset(): void {
    this.isReset = true;
    if (!this.#link.readsAfterReset) this.#unread = new ByteQueue();
    this.onChange();
  }

  #abort(): void {
    this.reset();
    this.#toPeer((peer) => peer.reset());
  }

  #transmit(): void {
    if (this.#isTransmitting || this.isReset || this.isGone) return;
    if (this.#unsent.bytes === 0 && this.#fin === "queued") {
      this.#fin = "sent";
      this.#toPeer((peer) => {
        peer.hasReceivedFin = !peer.isReset;
        if (!this.#link.closesAtFin || peer.#isOrphaned || this.#isOrphaned) return;
        peer.#isOrphaned = true;
        peer.#toPeer((near) => {
          near.#isOrphaned = true;
          near.hasReceivedFin = !near.isReset;
        });
      });
    }
    if (this.#unsent.bytes === 0 || this.#windowBytes === 0) return;
    const maxBytes = this.#random.next() < 0.2 ? 20 : this.#link.bytesPerMs * SEGMENT_MS;
    const size = 1 + Math.floor(this.#random.next() * maxBytes);
    const segment = this.#unsent.take(Math.min(size, this.#windowBytes));
    this.#windowBytes -= segment.length;
    this.#isTransmitting = true;
    this.#world.at(this.#world.nowMs + segment.length / this.#link.bytesPerMs, () => {
      this.#isTransmitting = false;
      this.#bufferedBytes -= segment.length;
      const isOrphaned = this.#isOrphaned;
      this.#toPeer((peer) => {
        if (isOrphaned || peer.#isOrphaned) peer.#toPeer((near) => near.reset());
        else if (peer.#isClosed || peer.isReset) peer.#abort();
        else peer.#unread.add(segment);
      });
      this.onChange();
      this.#transmit();
    });
  }

  #toPeer(arrive: (peer: KernelSocket) => void): void {
    if (this.isGone) return;
    this.#world.at(this.#world.nowMs + this.#link.delayMs, () => {
      arrive(this.#peer);
      this.#peer.onChange();
    });
  }
}
