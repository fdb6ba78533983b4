import type { Socket } from "node:net";
import type { FrameKind, Link } from "../session/frame.ts";
import { HEADER_BYTES, writeHeader } from "./frame-header.ts";
import type { Platform } from "./platform.ts";
import type { Receipts } from "./receipts.ts";

/** Size of the buffer in which frames are batched. A full buffer is written immediately. */
const SLAB_BYTES = 64 * 1_024;

/**
 * Batches the frames of one event loop iteration and writes them together from `setImmediate`,
 * after the I/O callbacks have run. A system call costs more than encoding a frame.
 */
export class Outbox implements Link {
  readonly pacesStreams = true;
  readonly receipts: Receipts;
  readonly #socket: Socket;
  readonly #platform: Platform;
  readonly #onDrain: () => void;
  #slab = Buffer.allocUnsafeSlow(SLAB_BYTES);
  #view = new DataView(this.#slab.buffer);
  /** Offsets in the slab. The bytes from `#written` to `#filled` have yet to go to the socket. */
  #written = 0;
  #filled = 0;
  #bytesSent = 0;
  #writes = 0;
  #scheduled = false;
  #closed = false;

  /** `onDrain` is called whenever the kernel has accepted a write. */
  constructor(
    socket: Socket,
    platform: Platform,
    createReceipts: (link: Link) => Receipts,
    onDrain: () => void,
  ) {
    this.receipts = createReceipts(this);
    this.#socket = socket;
    this.#platform = platform;
    this.#onDrain = onDrain;
  }

  get queuedBytes(): number {
    return this.#filled - this.#written + this.#socket.writableLength;
  }

  /** Total size of all frames pushed so far. */
  get bytesSent(): number {
    return this.#bytesSent;
  }

  /** The number of writes to the socket so far. */
  get writes(): number {
    return this.#writes;
  }

  push(kind: FrameKind, number: number, id: number, payload: Uint8Array): void {
    this.receipts.sending(kind, number);
    if (this.#closed) return;
    if (this.#filled + HEADER_BYTES > SLAB_BYTES) this.#renew();
    writeHeader(this.#view, this.#filled, payload.length, kind, number, id);
    this.#filled += HEADER_BYTES;
    this.#append(payload);
    this.#bytesSent += HEADER_BYTES + payload.length;
    if (this.#scheduled) return;
    this.#scheduled = true;
    this.#platform.setImmediate(this.#flushLater);
  }

  flush(): void {
    if (this.#closed || this.#filled === this.#written) return;
    const part = this.#slab.subarray(this.#written, this.#filled);
    this.#written = this.#filled;
    this.#writes++;
    this.#socket.write(part, this.#onDrain);
    // If the kernel accepted everything, the buffer can be reused.
    if (this.#socket.writableLength === 0) this.#written = this.#filled = 0;
  }

  /** Flushes with a last receipt, and drops all later frames. */
  close(): void {
    this.receipts.sendIfNew();
    this.flush();
    this.#closed = true;
  }

  readonly #flushLater = (): void => {
    this.#scheduled = false;
    this.flush();
  };

  /** Flushes, and starts a new slab if the socket still refers to this one. */
  #renew(): void {
    this.flush();
    if (this.#filled === 0) return;
    this.#slab = Buffer.allocUnsafeSlow(SLAB_BYTES);
    this.#view = new DataView(this.#slab.buffer);
    this.#written = this.#filled = 0;
  }

  /** Copies even a large payload: the socket may send it after the caller has reused its buffer. */
  #append(payload: Uint8Array): void {
    let rest = payload;
    while (this.#filled + rest.length > SLAB_BYTES) {
      const room = SLAB_BYTES - this.#filled;
      this.#slab.set(rest.subarray(0, room), this.#filled);
      this.#filled = SLAB_BYTES;
      this.#renew();
      rest = rest.subarray(room);
    }
    this.#slab.set(rest, this.#filled);
    this.#filled += rest.length;
  }
}
