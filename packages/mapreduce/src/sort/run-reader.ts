import { inflateRawSync } from "node:zlib";
import type { Disk, DiskReader } from "../disk/disk.ts";
import { MapReduceError } from "../mapreduce-error.ts";
import { BLOCK_HEADER_BYTES, readU32, type Segment } from "./run-format.ts";

/** Reads one segment, a block at a time. Each read includes the header of the next block. */
export class RunReader {
  readonly #segment: Segment;
  readonly #file: DiskReader;
  readonly #buffer: Uint8Array;
  readonly #end: number;
  /** The file position of the next block's contents. */
  #position: number;
  /** The size of the current block. In the buffer, the next block's header follows it. */
  #size = 0;
  #isClosed = false;

  /** @param buffer Receives the blocks. Its length is `segment.blockBytes + BLOCK_HEADER_BYTES`. */
  constructor(disk: Disk, segment: Segment, buffer: Uint8Array) {
    this.#segment = segment;
    this.#position = segment.position;
    this.#end = segment.position + segment.bytes;
    this.#buffer = buffer;
    this.#file = disk.open(segment.file);
  }

  /** Reads the next block and returns its size. After the last, closes the file and returns 0. */
  nextBlock(): number {
    const buffer = this.#buffer;
    // The first header has no block before it, so it is read as if it followed an empty one.
    if (this.#position === this.#segment.position) this.#read(buffer, 0);
    if (this.#position >= this.#end) {
      this.close();
      return 0;
    }
    const size = readU32(buffer, this.#size);
    const storedSize = readU32(buffer, this.#size + 4);
    if (size === 0 || size > this.#segment.blockBytes || storedSize > size) throw this.corrupt();
    // A stored size of 0 marks a block that is not compressed.
    if (storedSize === 0) this.#read(buffer, size);
    else this.#inflate(size, storedSize);
    this.#size = size;
    return size;
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#file.close();
  }

  corrupt(): MapReduceError {
    return new MapReduceError("task-failed", `the spill file ${this.#segment.file} is corrupt`);
  }

  #inflate(size: number, storedSize: number): void {
    const compressed = new Uint8Array(storedSize + BLOCK_HEADER_BYTES);
    this.#read(compressed, storedSize);
    const block = inflateRawSync(compressed.subarray(0, storedSize));
    if (block.length !== size) throw this.corrupt();
    this.#buffer.set(block);
    this.#buffer.set(compressed.subarray(storedSize), size);
  }

  /** Reads `size` bytes, and the next block's header if there is one. */
  #read(into: Uint8Array, size: number): void {
    const wanted = Math.min(size + BLOCK_HEADER_BYTES, this.#end - this.#position);
    const count = this.#file.read(into.subarray(0, wanted), this.#position);
    if (count < Math.max(wanted, size)) throw this.corrupt();
    this.#position += size + BLOCK_HEADER_BYTES;
  }
}
