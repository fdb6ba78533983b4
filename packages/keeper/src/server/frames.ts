import { KeeperError } from "../keeper-error.ts";

const LENGTH_BYTES = 4;

/** Splits a stream of bytes into length-prefixed frames. */
export class Frames {
  #chunks: Buffer[] = [];
  #length = 0;

  /** The first four bytes as text, or fewer if they have not arrived. */
  get prefix(): string {
    return this.#head(Math.min(LENGTH_BYTES, this.#length)).toString("latin1", 0, LENGTH_BYTES);
  }

  add(bytes: Buffer): void {
    this.#chunks.push(bytes);
    this.#length += bytes.length;
  }

  /** Returns the next complete frame. @throws {KeeperError} `corrupt`, as soon as its length is known. */
  next(maxBytes: number): Buffer | undefined {
    if (this.#length < LENGTH_BYTES) return undefined;
    const length = this.#head(LENGTH_BYTES).readUInt32BE();
    if (length > maxBytes)
      throw new KeeperError(
        "corrupt",
        `a request has ${length} bytes, and the limit is ${maxBytes}`,
      );
    const end = LENGTH_BYTES + length;
    if (this.#length < end) return undefined;
    const head = this.#head(end);
    if (head.length === end) this.#chunks.shift();
    else this.#chunks[0] = head.subarray(end);
    this.#length -= end;
    return head.subarray(LENGTH_BYTES, end);
  }

  /** Returns the first chunk, after joining the chunks if it is shorter than `length`. */
  #head(length: number): Buffer {
    if ((this.#chunks[0]?.length ?? -1) < length) this.#chunks = [Buffer.concat(this.#chunks)];
    return this.#chunks[0]!;
  }
}
