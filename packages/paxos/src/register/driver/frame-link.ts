import { ByteWriter, trySend } from "@quorate/replication/internal";
import type { Transport, Unsubscribe } from "@quorate/transport";
import { PaxosError } from "../../paxos-error.ts";
import { decodeFrame, encodeFrame } from "../core/codec/frame-codec.ts";
import type { Frame } from "../core/frame.ts";

/** Sends and receives frames over a transport. */
export class FrameLink {
  readonly #transport: Transport;
  readonly #protocol: string;
  readonly #writer = new ByteWriter();
  #lastFrame: Frame | undefined;
  #lastPieces: readonly Uint8Array[] = [];
  sent = 0;
  dropped = 0;
  received = 0;
  refused = 0;

  constructor(transport: Transport, protocol: string) {
    this.#transport = transport;
    this.#protocol = protocol;
  }

  /** Subscribes to frames. A frame that arrives while `hasCapacity` is false is dropped. */
  listen(
    receive: (from: string, frame: Frame) => void,
    { hasCapacity }: { readonly hasCapacity: () => boolean },
  ): Unsubscribe {
    return this.#transport.onMessage(this.#protocol, (from, bytes) => {
      if (!hasCapacity()) {
        this.dropped++;
        return;
      }
      const frame = this.#decode(bytes);
      if (frame) receive(from, frame);
    });
  }

  /**
   * Sends a frame, or drops it if the transport cannot take it; proposers retransmit. Consecutive
   * sends of the same frame encode it once.
   */
  send(to: string, frame: Frame): void {
    if (frame !== this.#lastFrame) {
      this.#lastPieces = encodeFrame(frame, this.#transport.maxMessageBytes, this.#writer);
      this.#lastFrame = frame;
    }
    for (const piece of this.#lastPieces) {
      if (trySend(this.#transport, to, this.#protocol, piece)) this.sent++;
      else this.dropped++;
    }
  }

  #decode(bytes: Uint8Array): Frame | undefined {
    try {
      const frame = decodeFrame(bytes);
      this.received++;
      return frame;
    } catch (error) {
      if (!(error instanceof PaxosError)) throw error;
      this.refused++;
      return undefined;
    }
  }
}
