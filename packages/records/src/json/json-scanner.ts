import type { Ranges } from "../text.ts";
import { webAssembly, type WebAssemblyMemory } from "../web-assembly.ts";
import { SCANNER_CODE } from "./scanner-code.ts";

/** The kinds of value that the scanner reports. Must match `assembly/json-scanner.ts`. */
export const Found = {
  ABSENT: 0,
  NUMBER: 1,
  TEXT: 2,
  /** The same short string as in the previous record. */
  SAME_TEXT: 3,
  /** Any other value, which the caller passes to `JSON.parse`. */
  JSON: 4,
} as const;

interface Program {
  useFields(at: number, count: number, buckets: number): void;
  scan(start: number, end: number, spare: number): number;
}

const PAGE_BYTES = 65_536;
const FIELD_BYTES = 48;
const BUCKETS_AT = 16;
const FIELDS_AT: number = BUCKETS_AT + 64 * 4;
/** The offset of a field's previous string length, in 32-bit words from its entry in `found`. */
const PREVIOUS_LENGTH = 3;
const NO_LENGTH = 0xffff_ffff;
/** The program reads in blocks, and may read this many bytes past the end of its input. */
const PADDING_BYTES = 32;

/** Compiled once per thread and shared by its scanners. */
let module: object | undefined;

/** Locates fields in JSON objects, in a copy of their bytes in WebAssembly memory. */
export class JsonScanner {
  /** The distance between the entries of two fields in `found`. */
  static readonly STEP: number = FIELD_BYTES / 4;
  readonly #memory: WebAssemblyMemory;
  readonly #program: Program;
  readonly #names: readonly string[];
  readonly #dataAt: number;
  /** A byte's offset in the batch minus its offset in `bytes`. */
  #shift = 0;
  /** Offset of the free memory after the batch. */
  #spare = 0;
  bytes: Uint8Array = new Uint8Array();
  /** For each field: the kind of its value, and the value's start and end in `bytes`. */
  found: Uint32Array = new Uint32Array();
  /** For each field: its numeric value, at half of its index in `found`. */
  values: Float64Array = new Float64Array();

  constructor(names: readonly string[]) {
    module ??= new webAssembly.Module(Buffer.from(SCANNER_CODE, "base64"));
    this.#names = names;
    const nameBytes = Buffer.byteLength(names.join(""));
    this.#dataAt = FIELDS_AT + names.length * FIELD_BYTES + nameBytes + PADDING_BYTES;
    const initial = Math.ceil((this.#dataAt + PADDING_BYTES) / PAGE_BYTES);
    this.#memory = new webAssembly.Memory({ initial });
    const { exports } = new webAssembly.Instance(module, { env: { memory: this.#memory } });
    this.#program = exports as Program;
    this.#createViews();
    this.#writeNames();
    this.#program.useFields(FIELDS_AT, names.length, BUCKETS_AT);
  }

  load({ bytes, starts, ends, count }: Ranges): void {
    const start = starts[0] ?? 0;
    const length = count === 0 ? 0 : ends[count - 1]! - start;
    // The program writes unescaped copies of strings after the batch.
    const needed = this.#dataAt + 2 * (length + PADDING_BYTES);
    if (needed > this.bytes.length) {
      this.#memory.grow(Math.ceil((needed - this.bytes.length) / PAGE_BYTES));
      this.#createViews();
    }
    this.bytes.set(bytes.subarray(start, start + length), this.#dataAt);
    // A zero byte stops the scan of a truncated last record.
    this.bytes[this.#dataAt + length] = 0;
    this.#shift = start - this.#dataAt;
    this.#spare = this.#dataAt + length + PADDING_BYTES;
  }

  /** Scans one record into `found`. Returns false if it is invalid or needs `JSON.parse`. */
  scan(start: number, end: number): boolean {
    return this.#program.scan(start - this.#shift, end - this.#shift, this.#spare) !== 0;
  }

  /** Prevents `SAME_TEXT` for the next record, after the caller abandoned the current one. */
  resetPreviousTexts(): void {
    for (let field = 0; field < this.#names.length; field++) {
      this.found[field * JsonScanner.STEP + PREVIOUS_LENGTH] = NO_LENGTH;
    }
  }

  #createViews(): void {
    const { buffer } = this.#memory;
    const count = this.#names.length;
    this.bytes = new Uint8Array(buffer);
    // A field's entry has the address and length of its name at byte 0, the kind of its value at
    // byte 8 and its number at byte 32. The views start at those offsets in the first entry.
    this.found = new Uint32Array(buffer, FIELDS_AT + 8, count * JsonScanner.STEP - 2);
    this.values = new Float64Array(buffer, FIELDS_AT + 32, (count * JsonScanner.STEP) / 2 - 4);
  }

  #writeNames(): void {
    const fields = new Uint32Array(this.#memory.buffer, FIELDS_AT);
    let at = FIELDS_AT + this.#names.length * FIELD_BYTES;
    for (const [index, name] of this.#names.entries()) {
      const bytes = Buffer.from(name);
      fields[index * JsonScanner.STEP] = at;
      fields[index * JsonScanner.STEP + 1] = bytes.length;
      this.bytes.set(bytes, at);
      at += bytes.length;
    }
  }
}
