import { Extents } from "./extents.ts";
import { type Frame, FRAME_HEADER_BYTES, FRAME_KINDS, frameEnd } from "./frame.ts";

/**
 * An index frame lists the headers of the frames since the previous one, so that recovery need not
 * read each of them. It is written once there are this many.
 */
const FRAMES_PER_INDEX = 64;
const ENTRY_BYTES = 16;

/** The state that results from applying a file's frames in order. */
export class FrameIndex {
  readonly extents: Extents = new Extents();
  /** The data keys that encrypt at least one frame. */
  readonly keyNumbers: Set<number> = new Set();
  /** Size of the plaintext. */
  size = 0;
  /** Offset of the next frame. */
  end: number;
  /** Offset of the last index frame, or 0. */
  lastIndexAt = 0;
  /** The frames after the last index frame. `undefined` if the file has no index frames. */
  #unlisted: Frame[] | undefined;

  /** @param isStored Whether the file has a sync mark, which can point to an index frame. */
  constructor(firstFrameAt: number, isStored: boolean) {
    this.end = firstFrameAt;
    this.#unlisted = isStored ? [] : undefined;
  }

  apply(frame: Frame): void {
    this.end = frameEnd(frame);
    this.keyNumbers.add(frame.keyNumber);
    if (frame.kind === "index") {
      this.lastIndexAt = frame.at;
      this.#unlisted = [];
      return;
    }
    this.#unlisted?.push(frame);
    if (frame.kind === "data") {
      this.extents.add(frame);
      this.size = Math.max(this.size, frame.position + frame.length);
    } else {
      this.extents.truncate(frame.position);
      this.size = frame.position;
    }
  }

  /** Returns the payload of the next index frame, if one is due. */
  dueListing(): Buffer | undefined {
    if (!this.#unlisted || this.#unlisted.length < FRAMES_PER_INDEX) return undefined;
    const listing = Buffer.alloc(this.#unlisted.length * ENTRY_BYTES);
    let at = 0;
    for (const { keyNumber, kind, position, length } of this.#unlisted) {
      at = listing.writeUIntBE(keyNumber, at, 3);
      at = listing.writeUInt8(FRAME_KINDS.indexOf(kind), at);
      at = listing.writeDoubleBE(position, at);
      at = listing.writeUInt32BE(length, at);
    }
    return listing;
  }

  /** Applies the frames that an index frame lists. They follow each other, starting at `end`. */
  applyListing(listing: Buffer): void {
    for (let at = 0; at + ENTRY_BYTES <= listing.length; at += ENTRY_BYTES) {
      this.apply({
        at: this.end,
        keyNumber: listing.readUIntBE(at, 3),
        kind: FRAME_KINDS[listing.readUInt8(at + 3)] === "size" ? "size" : "data",
        position: listing.readDoubleBE(at + 4),
        length: listing.readUInt32BE(at + 12),
      });
    }
  }
}

/** Reading this many bytes usually returns a whole index frame. */
export const INDEX_FRAME_BYTES: number = FRAME_HEADER_BYTES + 2 * FRAMES_PER_INDEX * ENTRY_BYTES;
