import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { is, type OptionRules } from "@quorate/runtime/options/internal";
import type { DiskWriter } from "../disk/disk.ts";
import { writing } from "./output-error.ts";
import { partName } from "./output-names.ts";
import type { PartTarget } from "./output.ts";

export interface PartFileOptions {
  /**
   * Compresses the files with gzip and appends `.gz` to their names.
   *
   * @default false
   */
  readonly gzip?: boolean;
}

export const PART_FILE_RULES: OptionRules<PartFileOptions> = { gzip: is.boolean };

const BUFFER_BYTES = 256 * 1_024;
/** Each block of this size is compressed as a separate gzip member, which the format allows. */
const MEMBER_BYTES = 1_024 * 1_024;
/** Up to this length, a loop encodes a string faster than a native call. */
const SHORT_TEXT = 48;

/**
 * Buffers writes to one part file. Disk errors are thrown as `no-space` or `output-failed`. Do not
 * use it after `close` or `abandon`.
 */
export class PartFile {
  readonly #path: string;
  readonly #gzip: boolean;
  readonly #file: DiskWriter;
  readonly #buffer: Buffer;
  #filled = 0;
  #written = 0;

  constructor(
    { disk, folder, part, piece }: PartTarget,
    extension: string,
    { gzip = false }: PartFileOptions,
  ) {
    this.#path = join(folder, `${partName(part, piece)}${extension}${gzip ? ".gz" : ""}`);
    this.#gzip = gzip;
    this.#file = this.#try(() => disk.create(this.#path));
    this.#buffer = Buffer.allocUnsafe(gzip ? MEMBER_BYTES : BUFFER_BYTES);
  }

  /** Bytes written so far, before compression. */
  get bytes(): number {
    return this.#written + this.#filled;
  }

  /** Appends a copy of the bytes. */
  write(bytes: Uint8Array): void {
    if (bytes.length > this.#buffer.length - this.#filled) {
      this.#flush();
      if (bytes.length >= this.#buffer.length) return this.#append(bytes);
    }
    this.#buffer.set(bytes, this.#filled);
    this.#filled += bytes.length;
  }

  /** Appends the string as UTF-8. */
  writeText(text: string): void {
    // No UTF-16 code unit takes more than three bytes.
    if (3 * text.length > this.#buffer.length - this.#filled) {
      this.#flush();
      if (3 * text.length > this.#buffer.length) return this.write(Buffer.from(text));
    }
    if (text.length > SHORT_TEXT || !this.#writeAscii(text)) {
      this.#filled += this.#buffer.write(text, this.#filled);
    }
  }

  writeByte(byte: number): void {
    if (this.#filled === this.#buffer.length) this.#flush();
    this.#buffer[this.#filled] = byte;
    this.#filled += 1;
  }

  /** Flushes the buffer, syncs the file to disk and closes it. */
  close(): void {
    this.#flush();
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
  }

  #try<T>(operation: () => T): T {
    return writing(`cannot write ${this.#path}`, operation);
  }
}
