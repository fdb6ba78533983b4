import { StateDecoder } from "../state/state-codec.ts";

/** Decodes a transfer's frames as they arrive, so that its installation does not block the node. */
export class TransferDecoder {
  readonly #values: object[] = [];
  #decoder = new StateDecoder();
  #decodedFrames = 0;

  /** @param count The number of frames that have all their parts. */
  advance(frames: readonly Uint8Array[][], count: number): void {
    for (; this.#decodedFrames < count; this.#decodedFrames++) {
      this.#decoder.add(Buffer.concat(frames[this.#decodedFrames]!));
      if (!this.#decoder.isComplete) continue;
      this.#values.push(this.#decoder.finish());
      this.#decoder = new StateDecoder();
    }
  }

  /**
   * Returns the state and the timers, or whichever of them the transfer has.
   *
   * @throws {ReplicationError} `corrupt` if it has fewer than `count` of them.
   */
  finish(frames: readonly Uint8Array[][], count: number): readonly object[] {
    this.advance(frames, frames.length);
    // If a value is missing, the decoder is incomplete, so its `finish` throws.
    return this.#values.length < count ? [this.#decoder.finish()] : this.#values;
  }
}
