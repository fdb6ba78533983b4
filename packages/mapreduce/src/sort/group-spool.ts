import { join } from "node:path";
import { ByteSink } from "../codec/bytes.ts";
import { type Disk, type DiskWriter, PRIVATE_MODE } from "../disk/disk.ts";
import { openedFile } from "../disk/opened-file.ts";

/** Bytes of one key's values that stay in memory. The rest is spilled to a file. */
const SPOOL_BYTES = 32 * 1_024 * 1_024;

const LENGTH_BYTES = 4;

/**
 * Buffers all values of one key, because reduce iterates over them synchronously while standard
 * input is asynchronous. A large group is spilled to a file.
 */
export class GroupSpool {
  readonly #disk: Disk;
  readonly #memoryBytes: number;
  readonly #memory = new ByteSink();
  readonly #directory: string;
  readonly #file: string;
  #writer: DiskWriter | undefined;
  /** The length of each spilled piece. No value spans two pieces. */
  #pieces: number[] = [];

  /** @param directory A private directory, created on the first spill and removed by `close`. */
  constructor(disk: Disk, directory: string, memoryBytes: number = SPOOL_BYTES) {
    this.#disk = disk;
    this.#directory = directory;
    this.#file = join(directory, "values");
    this.#memoryBytes = memoryBytes;
  }

  add(bytes: Uint8Array, start: number, end: number): void {
    const needed = LENGTH_BYTES + end - start;
    if (this.#memory.length > 0 && this.#memory.length + needed > this.#memoryBytes) this.#spill();
    const memory = this.#memory;
    memory.reserve(needed);
    new DataView(memory.bytes.buffer, memory.bytes.byteOffset).setUint32(
      memory.length,
      end - start,
    );
    memory.length += LENGTH_BYTES;
    memory.append(bytes, start, end);
  }

  /** Yields the values in insertion order. Each is valid until the next one is requested. */
  *values(): Iterable<Uint8Array> {
    yield* this.#spilledValues();
    yield* valuesIn(this.#memory.bytes, this.#memory.length);
  }

  clear(): void {
    this.#memory.length = 0;
    if (!this.#writer) return;
    this.#writer.close();
    this.#writer = undefined;
    this.#pieces = [];
    this.#disk.remove(this.#file);
  }

  /** Removes the file and the directory. */
  close(): void {
    this.clear();
    this.#disk.remove(this.#directory);
  }

  #spill(): void {
    if (!this.#writer) {
      this.#disk.makeDirectory(this.#directory, PRIVATE_MODE);
      this.#writer = this.#disk.create(this.#file);
    }
    this.#writer.append(this.#memory.bytes.subarray(0, this.#memory.length));
    this.#pieces.push(this.#memory.length);
    this.#memory.length = 0;
  }

  *#spilledValues(): Iterable<Uint8Array> {
    if (!this.#writer) return;
    using reader = openedFile(this.#disk.open(this.#file));
    let position = 0;
    for (const length of this.#pieces) {
      const bytes = new Uint8Array(length);
      reader.read(bytes, position);
      position += length;
      yield* valuesIn(bytes, length);
    }
  }
}

function* valuesIn(bytes: Uint8Array, length: number): Iterable<Uint8Array> {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  for (let at = 0; at < length;) {
    const start = at + LENGTH_BYTES;
    at = start + view.getUint32(at);
    yield bytes.subarray(start, at);
  }
}
