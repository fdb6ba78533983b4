// Jute, the serialization of ZooKeeper's protocol: big-endian numbers, and length-prefixed strings
// and lists in which -1 means null. The log's entries and the snapshots use it too.
import { KeeperError } from "../keeper-error.ts";

const TWO_TO_32 = 2 ** 32;
const INITIAL_BYTES = 2_048;

export class Reader {
  readonly #bytes: Buffer;
  #at = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = Buffer.isBuffer(bytes)
      ? bytes
      : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  }

  /** The number of bytes that have been read. */
  get position(): number {
    return this.#at;
  }

  get isAtEnd(): boolean {
    return this.#at === this.#bytes.length;
  }

  boolean(): boolean {
    return this.#bytes[this.#advance(1)] !== 0;
  }

  int(): number {
    return this.#bytes.readInt32BE(this.#advance(4));
  }

  /** Exact up to 2^53, which covers every zxid and session ID that this server assigns. */
  long(): number {
    return this.int() * TWO_TO_32 + (this.int() >>> 0);
  }

  /** For ZooKeeper's session IDs, which use all 64 bits. */
  bigLong(): bigint {
    return this.#bytes.readBigUInt64BE(this.#advance(8));
  }

  /** Null is read as the empty string. */
  text(): string {
    return this.#string("utf8") ?? "";
  }

  /** Reads bytes as a string with one character per byte, which needs less memory than a buffer. */
  data(): string | null {
    return this.#string("latin1");
  }

  /** Shares the memory of the input. */
  bytes(): Buffer {
    const length = Math.max(0, this.#length());
    const at = this.#advance(length);
    return this.#bytes.subarray(at, at + length);
  }

  list<T>(readItem: () => T): T[] {
    const items: T[] = [];
    for (let left = this.#length(); left > 0; left--) items.push(readItem());
    return items;
  }

  #string(encoding: "utf8" | "latin1"): string | null {
    const length = this.#length();
    if (length < 0) return null;
    const at = this.#advance(length);
    return this.#bytes.toString(encoding, at, at + length);
  }

  #length(): number {
    const length = this.int();
    if (length >= -1) return length;
    throw new KeeperError("corrupt", `${length} is not a valid length`);
  }

  #advance(length: number): number {
    const at = this.#at;
    this.#at += length;
    if (this.#at <= this.#bytes.length) return at;
    throw new KeeperError(
      "corrupt",
      `a record ends ${this.#at - this.#bytes.length} bytes too early`,
    );
  }
}

export class Writer {
  #bytes = Buffer.alloc(0);
  /** The number of bytes since the last `take`. Lowering it discards the rest. */
  length = 0;

  boolean(value: boolean): this {
    const at = this.#reserve(1);
    this.#bytes[at] = Number(value);
    return this;
  }

  int(value: number): this {
    const at = this.#reserve(4);
    this.#bytes.writeInt32BE(value | 0, at);
    return this;
  }

  long(value: number): this {
    return this.int(Math.floor(value / TWO_TO_32)).int(value % TWO_TO_32);
  }

  text(value: string): this {
    const length = Buffer.byteLength(value);
    const at = this.int(length).#reserve(length);
    this.#bytes.write(value, at);
    return this;
  }

  data(value: string | null): this {
    if (value === null) return this.int(-1);
    const at = this.int(value.length).#reserve(value.length);
    this.#bytes.write(value, at, "latin1");
    return this;
  }

  bytes(value: Uint8Array): this {
    const at = this.int(value.length).#reserve(value.length);
    this.#bytes.set(value, at);
    return this;
  }

  list<T>(items: readonly T[], writeItem: (item: T) => unknown): this {
    this.int(items.length);
    for (const item of items) writeItem(item);
    return this;
  }

  /** Writes what `writeContents` writes, preceded by its length. */
  frame(writeContents: () => unknown): this {
    const at = this.#reserve(4);
    writeContents();
    this.#bytes.writeInt32BE(this.length - at - 4, at);
    return this;
  }

  /** Returns what has been written, and continues in other memory. */
  take(): Buffer {
    const taken = this.#bytes.subarray(0, this.length);
    const isLarge = this.#bytes.length > 8 * INITIAL_BYTES;
    this.#bytes = isLarge ? Buffer.alloc(0) : this.#bytes.subarray(this.length);
    this.length = 0;
    return taken;
  }

  #reserve(length: number): number {
    const at = this.length;
    this.length += length;
    if (this.length > this.#bytes.length) {
      const grown = Buffer.allocUnsafe(Math.max(INITIAL_BYTES, 2 * this.length));
      this.#bytes.copy(grown, 0, 0, at);
      this.#bytes = grown;
    }
    return at;
  }
}
