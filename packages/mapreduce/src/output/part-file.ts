import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { is, type OptionRules } from "@quorate/runtime/options/internal";
import type { DiskWriter } from "../disk/disk.ts";
import { writing } from "./output-error.ts";
import { partName } from "../result/output-names.ts";
import type { PartTarget, WriteBuffer } from "./output.ts";

export interface PartFileOptions {
  /**
   * Compresses the files with gzip and appends `.gz` to their names.
   *
   * @default false
   */
  readonly gzip?: boolean;
}

export const PART_FILE_RULES: OptionRules<PartFileOptions> = { gzip: is.boolean };

const NO_BUFFER = Buffer.alloc(0);
const MIN_BUFFER_BYTES = 256;
const BUFFER_BYTES = 256 * 1_024;
/** Each block of this size is compressed as a separate gzip member, which the format allows. */
const MEMBER_BYTES = 1_024 * 1_024;
/** Up to this length, a loop encodes a string faster than a native call. */
const SHORT_TEXT = 48;

/**
 * Buffers writes to one part file. Disk errors are thrown as `no-space` or `output-failed`. Do not
 * use it after `close` or `abandon`.
 */
export class PartFile implements WriteBuffer {
  readonly #path: string;
  readonly #gzip: boolean;
  readonly #file: DiskWriter;
  readonly #closesBetweenWrites: boolean;
  readonly #maxBufferBytes: number;
  /** Grows on demand, because a task may write a few records to each of thousands of files. */
  #buffer = NO_BUFFER;
  #filled = 0;
  #written = 0;

  constructor(
    { disk, folder, part, piece, closesBetweenWrites = false }: PartTarget,
    extension: string,
    { gzip = false }: PartFileOptions,
  ) {
    this.#path = join(folder, `${partName(part, piece)}${extension}${gzip ? ".gz" : ""}`);
    this.#gzip = gzip;
    this.#file = this.#try(() => disk.create(this.#path));
    this.#closesBetweenWrites = closesBetweenWrites;
    this.#maxBufferBytes = gzip ? MEMBER_BYTES : BUFFER_BYTES;
    this.#suspend();
  }

  /** Bytes written so far, before compression. */
  get bytes(): number {
    return this.#written + this.#filled;
  }

  get heldBytes(): number {
    return this.#buffer.length;
  }

  release(): void {
    this.#flush();
    this.#buffer = NO_BUFFER;
  }

  /** Appends a copy of the bytes. */
  write(bytes: Uint8Array): void {
    if (!this.#reserve(bytes.length)) return this.#append(bytes);
    this.#buffer.set(bytes, this.#filled);
    this.#filled += bytes.length;
  }

  /** Appends the string as UTF-8. */
  writeText(text: string): void {
    // No UTF-16 code unit takes more than three bytes.
    if (!this.#reserve(3 * text.length)) return this.write(Buffer.from(text));
    if (text.length > SHORT_TEXT || !this.#writeAscii(text)) {
      this.#filled += this.#buffer.write(text, this.#filled);
    }
  }

  writeByte(byte: number): void {
    this.#reserve(1);
    this.#buffer[this.#filled] = byte;
    this.#filled += 1;
  }

  /** Flushes the buffer, syncs the file to disk and closes it. */
  close(): void {
    this.release();
    // A file of zero bytes is not valid gzip, so an empty part needs one empty member.
    if (this.#gzip && this.#written === 0) this.#append(new Uint8Array(0));
    this.#try(() => {
      this.#file.sync();
      this.#file.close();
    });
  }

  abandon(): void {
    this.#try(() => this.#file.close());
  }

  /** Makes room in the buffer. Returns false, with an empty buffer, if the bytes can never fit. */
  #reserve(bytes: number): boolean {
    if (bytes <= this.#buffer.length - this.#filled) return true;
    if (this.#filled + bytes > this.#maxBufferBytes) this.#flush();
    if (bytes > this.#maxBufferBytes) return false;
    const needed = this.#filled + bytes;
    if (needed <= this.#buffer.length) return true;
    const size = Math.max(needed, MIN_BUFFER_BYTES, 2 * this.#buffer.length);
    const larger = Buffer.allocUnsafe(Math.min(size, this.#maxBufferBytes));
    this.#buffer.copy(larger, 0, 0, this.#filled);
    this.#buffer = larger;
    return true;
  }

  /** Returns false, and leaves the buffer's length unchanged, if the string is not ASCII. */
  #writeAscii(text: string): boolean {
    for (let index = 0; index < text.length; index += 1) {
      const unit = text.charCodeAt(index);
      if (unit > 0x7f) return false;
      this.#buffer[this.#filled + index] = unit;
    }
    this.#filled += text.length;
    return true;
  }

  #flush(): void {
    if (this.#filled === 0) return;
    const filled = this.#filled;
    this.#filled = 0;
    this.#append(this.#buffer.subarray(0, filled));
  }

  #append(bytes: Uint8Array): void {
    this.#written += bytes.length;
    this.#try(() => this.#file.append(this.#gzip ? gzipSync(bytes) : bytes));
    this.#suspend();
  }

  #suspend(): void {
    if (this.#closesBetweenWrites) this.#try(() => this.#file.suspend?.());
  }

  #try<T>(operation: () => T): T {
    return writing(`cannot write ${this.#path}`, operation);
  }
}
