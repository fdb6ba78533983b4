const MAGIC = 0xfd2fb528;
/** Starts a skippable frame. The lowest four bits may have any value. */
const SKIPPABLE_MAGIC = 0x184d2a50;
/** The type of a block that stores one byte, whatever its size field is. */
const RLE_BLOCK = 1;

/** Whether data starts with a zstd frame, or with a skippable one, as pzstd writes. */
export function startsWithFrame(head: Uint8Array): boolean {
  if (head.length < 4) return false;
  const kind = new DataView(head.buffer, head.byteOffset).getUint32(0, true);
  return kind === MAGIC || isSkippable(kind);
}

function isSkippable(kind: number): boolean {
  return (kind & ~0xf) >>> 0 === SKIPPABLE_MAGIC;
}

/**
 * Splits zstd data into frames, using the lengths in frame and block headers (RFC 8878, section
 * 3.1). Without this, Deno 2.9 stops after the first frame and accepts a truncated one, and Bun 1.5
 * ignores the rest of a file after a corrupt frame header, even with `rejectGarbageAfterEnd`.
 */
export class ZstdFrames {
  readonly #chunks: AsyncIterator<Uint8Array>;
  #chunk: Uint8Array = new Uint8Array(0);

  constructor(chunks: AsyncIterable<Uint8Array>) {
    this.#chunks = chunks[Symbol.asyncIterator]();
  }

  /** Resolves to whether any bytes remain. */
  async next(): Promise<boolean> {
    while (this.#chunk.length === 0) {
      const { done, value } = await this.#chunks.next();
      if (done) return false;
      this.#chunk = value;
    }
    return true;
  }

  /** Yields the bytes of the next frame. Throws if the frame is truncated or invalid. */
  async *frame(): AsyncGenerator<Uint8Array> {
    const magic = await this.#take(4);
    yield magic;
    const kind = magic.readUInt32LE();
    if (isSkippable(kind)) {
      const length = await this.#take(4);
      yield length;
      return yield* this.#pass(length.readUInt32LE());
    }
    if (kind !== MAGIC) throw new Error("expected the start of a zstd frame");
    const descriptor = await this.#take(1);
    yield descriptor;
    const bits = descriptor.readUInt8();
    yield* this.#pass(headerBytes(bits));
    for (let isLast = false; !isLast;) {
      const block = await this.#take(3);
      yield block;
      const header = block.readUIntLE(0, 3);
      isLast = (header & 1) === 1;
      yield* this.#pass(((header >> 1) & 3) === RLE_BLOCK ? 1 : header >> 3);
    }
    const hasChecksum = (bits & 0x04) !== 0;
    if (hasChecksum) yield* this.#pass(4);
  }

  async #take(bytes: number): Promise<Buffer> {
    const pieces: Uint8Array[] = [];
    for await (const piece of this.#pass(bytes)) pieces.push(piece);
    return Buffer.concat(pieces);
  }

  async *#pass(bytes: number): AsyncGenerator<Uint8Array> {
    for (let left = bytes; left > 0;) {
      if (!(await this.next())) throw new Error("unexpected end of file");
      const piece = this.#chunk.subarray(0, left);
      this.#chunk = this.#chunk.subarray(piece.length);
      left -= piece.length;
      yield piece;
    }
  }
}

/** Returns the length of the frame header after its descriptor byte. */
function headerBytes(descriptor: number): number {
  const isSingleSegment = (descriptor & 0x20) !== 0;
  const dictionaryBytes = [0, 1, 2, 4][descriptor & 3] ?? 0;
  const sizeFlag = descriptor >> 6;
  const sizeBytes = sizeFlag === 0 ? Number(isSingleSegment) : 1 << sizeFlag;
  return Number(!isSingleSegment) + dictionaryBytes + sizeBytes;
}
