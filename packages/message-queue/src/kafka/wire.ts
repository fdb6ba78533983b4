import { readInt64, writeInt64 } from "../core/record-batch.ts";

/** The layouts of one kind of request and its response. */
export interface Api<Name = string> {
  readonly name: Name;
  readonly key: number;
  readonly versions: readonly [first: number, last: number];
  /** From this version on, lengths are varints, and each structure ends with tagged fields. */
  readonly flexibleFrom: number;
  readonly request: Layout;
  readonly response: Layout;
}

type Layout = readonly Field[];

interface Field {
  readonly name: string;
  readonly versions: readonly [first: number, last: number];
  readonly type: keyof typeof EMPTY | Layout;
  readonly isList?: boolean;
  /** The first version in which the field may be null. */
  readonly nullFrom?: number;
  /** The default, if it is not the empty value of the type. */
  readonly otherwise?: number | boolean;
}

/** The null UUID. UUIDs are represented as 32 hexadecimal digits. */
export const NO_ID: string = "0".repeat(32);
const EMPTY: Readonly<
  Record<"bool" | "int8" | "int16" | "int32" | "int64" | "string" | "uuid" | "bytes", unknown>
> = {
  bool: false,
  int8: 0,
  int16: 0,
  int32: 0,
  int64: 0,
  string: "",
  uuid: NO_ID,
  bytes: Buffer.alloc(0),
};
const WIDTHS = { int8: 1, int16: 2, int32: 4 } as const;
const MAX_STRING_BYTES = 32_767;
/** Limit for all lists of a request together, because one byte can decode into an object. */
const MAX_ITEMS = 200_000;
/** Larger byte fields are sent without being copied. */
const COPIED_BYTES = 2_048;

/** Returns the value of a field that is absent from a version or a response. */
function defaultOf({ type, isList, nullFrom, otherwise }: Field, version: number): unknown {
  if (nullFrom !== undefined && version >= nullFrom) return null;
  return otherwise ?? (isList ? [] : typeof type === "string" ? EMPTY[type] : {});
}

function isIn({ versions }: Field, version: number): boolean {
  return version >= versions[0] && version <= versions[1];
}

/**
 * Decodes a string that can be encoded again. An invalid byte becomes U+FFFD, which takes three,
 * and a stored string that grew too long would break the responses to other clients.
 */
export function readString(bytes: Buffer, from: number, to: number): string {
  const text = bytes.toString("utf8", from, to);
  if (3 * text.length > MAX_STRING_BYTES && Buffer.byteLength(text) > MAX_STRING_BYTES)
    throw new RangeError(`the request has a string of more than ${MAX_STRING_BYTES} bytes`);
  return text;
}

/**
 * Parses a message of one version. Byte fields share the message's memory.
 *
 * @throws {RangeError} if the message is malformed or exceeds a limit.
 */
export class WireReader {
  readonly #bytes: Buffer;
  readonly #version: number;
  readonly #isFlexible: boolean;
  #at = 0;
  #items = 0;

  constructor(bytes: Buffer, api: Api, version: number) {
    this.#bytes = bytes;
    this.#version = version;
    this.#isFlexible = version >= api.flexibleFrom;
  }

  structure(layout: Layout): Record<string, unknown> {
    const found: Record<string, unknown> = {};
    for (const field of layout) {
      if (!isIn(field, this.#version)) found[field.name] = defaultOf(field, Infinity);
      // Some clients write null for an empty value.
      else found[field.name] = this.#field(field) ?? defaultOf(field, this.#version);
    }
    for (let tags = this.#isFlexible ? this.#varint() : 0; tags > 0; tags--) {
      this.#varint();
      this.#skip(this.#varint());
    }
    return found;
  }

  #field({ type, isList, nullFrom }: Field): unknown {
    if (!isList) {
      const isAbsent =
        typeof type !== "string" && nullFrom !== undefined && this.#one("int8") === -1;
      return isAbsent ? null : this.#one(type);
    }
    const length = this.#length(4);
    if (length < 0) return null;
    if ((this.#items += length) > MAX_ITEMS)
      throw new RangeError(`the request lists more than ${MAX_ITEMS} items`);
    const items: unknown[] = [];
    while (items.length < length) items.push(this.#one(type) ?? "");
    return items;
  }

  #one(type: Field["type"]): unknown {
    const bytes = this.#bytes;
    if (typeof type !== "string") return this.structure(type);
    switch (type) {
      case "bool":
        return bytes[this.#skip(1)] !== 0;
      case "int64":
        return readInt64(bytes, this.#skip(8));
      case "uuid":
        return bytes.toString("hex", this.#skip(16), this.#at);
      case "string": {
        const length = this.#length(2);
        if (length > MAX_STRING_BYTES)
          throw new RangeError(`the request has a string of ${length} bytes`);
        return length < 0 ? null : readString(bytes, this.#skip(length), this.#at);
      }
      case "bytes": {
        const length = this.#length(4);
        return length < 0 ? null : bytes.subarray(this.#skip(length), this.#at);
      }
      default:
        return bytes.readIntBE(this.#skip(WIDTHS[type]), WIDTHS[type]);
    }
  }

  #length(width: number): number {
    return this.#isFlexible ? this.#varint() - 1 : this.#bytes.readIntBE(this.#skip(width), width);
  }

  #varint(): number {
    for (let value = 0, scale = 1; scale < 2 ** 32; scale *= 128) {
      const byte = this.#bytes[this.#skip(1)]!;
      value += (byte & 127) * scale;
      if (byte < 128) return value;
    }
    throw new RangeError("the request has a varint of more than five bytes");
  }

  /** Skips this many bytes and returns their position. */
  #skip(length: number): number {
    if ((this.#at += length) > this.#bytes.length) throw new RangeError("the request is truncated");
    return this.#at - length;
  }
}

/** Serializes a message of one version. Skips fields of other versions and fills in defaults. */
export class WireWriter {
  readonly #version: number;
  readonly #isFlexible: boolean;
  readonly #chunks: Buffer[] = [];
  #buffer = Buffer.allocUnsafe(256);
  /** The first four bytes are reserved for the message's length. */
  #at = 4;

  constructor(api: Api, version: number) {
    this.#version = version;
    this.#isFlexible = version >= api.flexibleFrom;
  }

  /** Returns the length-prefixed message in chunks. */
  finish(): readonly Buffer[] {
    this.#cut();
    this.#chunks[0]!.writeInt32BE(this.#chunks.reduce((sum, { length }) => sum + length, -4));
    return this.#chunks;
  }

  structure(layout: Layout, values: object): void {
    for (const field of layout) {
      if (!isIn(field, this.#version)) continue;
      const { name, type, isList, nullFrom } = field;
      const value = (values as Record<string, unknown>)[name] ?? defaultOf(field, this.#version);
      if (isList) {
        const items = value as readonly unknown[] | null;
        this.#length(items?.length ?? -1, 4);
        for (const item of items ?? []) this.#one(type, item);
      } else if (typeof type !== "string" && nullFrom !== undefined) {
        this.integer(value ? 1 : -1, 1);
        if (value) this.#one(type, value);
      } else this.#one(type, value);
    }
    if (this.#isFlexible) this.integer(0, 1);
  }

  integer(value: number, width: number): void {
    const at = this.#reserve(width);
    this.#buffer.writeIntBE(value, at, width);
  }

  #one(type: Field["type"], value: unknown): void {
    if (typeof type !== "string") return this.structure(type, value as object);
    switch (type) {
      case "bool":
        return this.integer(value ? 1 : 0, 1);
      case "int64": {
        const at = this.#reserve(8);
        return writeInt64(this.#buffer, value as number, at);
      }
      case "uuid":
        return this.#add(Buffer.from(value as string, "hex"));
      case "string":
      case "bytes": {
        const bytes = typeof value === "string" ? Buffer.from(value) : (value as Buffer | null);
        this.#length(bytes?.length ?? -1, type === "string" ? 2 : 4);
        return bytes ? this.#add(bytes) : undefined;
      }
      default:
        return this.integer(value as number, WIDTHS[type]);
    }
  }

  #length(length: number, width: number): void {
    if (!this.#isFlexible) return this.integer(length, width);
    let left = length + 1;
    // `integer` writes a signed byte, in which subtracting 128 sets the continuation bit.
    for (; left >= 128; left >>>= 7) this.integer((left & 127) - 128, 1);
    this.integer(left, 1);
  }

  #add(bytes: Buffer): void {
    if (bytes.length > COPIED_BYTES) {
      this.#cut();
      this.#chunks.push(bytes);
    } else {
      const at = this.#reserve(bytes.length);
      this.#buffer.set(bytes, at);
    }
  }

  #reserve(length: number): number {
    if (this.#at + length > this.#buffer.length) {
      this.#cut();
      this.#buffer = Buffer.allocUnsafe(COPIED_BYTES);
    }
    return (this.#at += length) - length;
  }

  #cut(): void {
    this.#chunks.push(this.#buffer.subarray(0, this.#at));
    this.#buffer = this.#buffer.subarray(this.#at);
    this.#at = 0;
  }
}
