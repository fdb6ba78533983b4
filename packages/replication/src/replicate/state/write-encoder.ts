import type { ByteWriter } from "../../core/byte-writer.ts";
import { ReplicationError } from "../../replication-error.ts";
import { type Range, RangeFinder, STRIDE } from "./array-ranges.ts";
import type { Draft, Writes } from "./draft.ts";
import { requireWithinLimit } from "./engine-limits.ts";
import { Numbering } from "./numbering.ts";
import { keyCountOf } from "./object-facts.ts";
import { NEEDS_UTF16, TAG, writeObjectStart, writeScalar } from "./state-codec.ts";
import { SizeChange } from "./state-size.ts";
import { ValueCopier } from "./value-copier.ts";
import { hasOwn, isObject, isScalar, kindOf, type ValueKind } from "./value-kind.ts";
import { MAX_COUNT, OP, WRITE_TAG, writeCount } from "./write-format.ts";

/** Where the writes of a batch go. */
export interface WriteOutput {
  readonly writer: ByteWriter;
  /** The limit for one call. */
  readonly maxBytes: number;
}

type Fields = Record<string, unknown>;

/** UTF-8 takes at most three bytes for each, so the length fits in one byte. */
const MAX_SHORT_CHARACTERS = 85;
/** Byte arrays are compared in blocks of this size, to skip the unchanged ones natively. */
const BLOCK_BYTES = 4_096;
/** This many unchanged bytes in a row divide the write to a byte array. */
const MAX_EQUAL_BYTES = 32;

/** Encodes the writes of one call, in the format of `write-format.ts`. */
export class WriteEncoder implements Writes {
  /** The draft that is being prepared. */
  target!: Draft;
  readonly change: SizeChange = new SizeChange();
  readonly #writer: ByteWriter;
  readonly #start: number;
  readonly #maxBytes: number;
  readonly #draftOf: (object: object) => Draft | undefined;
  readonly #drafts: readonly Draft[];
  #ranges: RangeFinder | undefined;
  #copier: ValueCopier | undefined;
  #named = 1;
  #created: Numbering | undefined;
  /** New objects whose contents must follow, each with the value that it takes the place of. */
  readonly #unfilled: [object: object, replaced: unknown][] = [];

  constructor(
    { writer, maxBytes }: WriteOutput,
    draftOf: (object: object) => Draft | undefined,
    drafts: readonly Draft[],
  ) {
    this.#drafts = drafts;
    this.#writer = writer;
    this.#start = writer.length;
    this.#maxBytes = maxBytes;
    this.#draftOf = draftOf;
  }

  adopt(value: unknown, key: unknown): unknown {
    if (isScalar(value)) return value;
    this.#copier ??= new ValueCopier({
      keep: (object) => this.#draftOf(object)?.base,
      beforeBytes: (total) => total > this.#maxBytes && this.#requireRoom(total),
    });
    return this.#copier.copy(value, () => `the value written to ${JSON.stringify(String(key))}`);
  }

  delete(key: unknown, removed: unknown): void {
    this.change.removeEntry(this.#targetKind, key, removed);
    this.#begin(OP.delete);
    this.#value(key);
  }

  set(key: unknown, copy: unknown, replaced: unknown, isNew: boolean): void {
    const suffix = suffixOf(copy, replaced);
    if (suffix !== undefined) requireWithinLimit("string", (copy as string).length);
    const kind = this.#targetKind;
    if (isNew) this.change.addEntry(kind, key, copy);
    else this.change.replaceValue(replaced, copy);
    this.#begin(suffix === undefined ? OP.set : OP.append);
    this.#value(key);
    if (kind !== "set") this.#value(suffix ?? copy, replaced);
    this.#fill();
  }

  resize(earlierGrowth: number, growth: number): void {
    const kind = this.#targetKind;
    const { base } = this.target;
    const count = earlierGrowth + (kind === "object" ? keyCountOf(base) : (base as Set<0>).size);
    if (growth > 0) requireWithinLimit(kind, count + growth);
    if (kind === "object") this.change.resize(count, growth);
  }

  drop(elements: readonly unknown[]): void {
    for (const element of elements) this.change.removeEntry("array", 0, element);
  }

  splice(start: number, count: number, copies: readonly unknown[]): void {
    this.#begin(OP.splice);
    for (const number of [start, count, copies.length]) writeCount(this.#writer, number);
    for (const copy of copies) {
      this.change.addEntry("array", 0, copy);
      this.#value(copy);
    }
    this.#fill();
  }

  overwrite(contents: Date | Uint8Array): void {
    if (!ArrayBuffer.isView(contents)) return void this.#begin(OP.time).number(contents.getTime());
    const before = this.target.base as Uint8Array;
    for (let start = 0, end = 0; start < contents.length; start = end) {
      end = Math.min(start + BLOCK_BYTES, contents.length);
      const isBlock = start % BLOCK_BYTES === 0;
      if (isBlock && !Buffer.compare(contents.subarray(start, end), before.subarray(start, end)))
        continue;
      end = start + 1;
      if (contents[start] === before[start]) continue;
      for (let at = end; at < contents.length && at < end + MAX_EQUAL_BYTES; at++)
        if (contents[at] !== before[at]) end = at + 1;
      this.#requireRoom(end - start);
      writeCount(this.#begin(OP.bytes), start);
      this.#writer.bytes(contents.subarray(start, end));
    }
  }

  /** Returns whether the call has any writes. */
  finish(): boolean {
    if (this.#writer.length === this.#start) return false;
    this.#requireRoom(1);
    this.#writer.byte(OP.end);
    return true;
  }

  /** For a target that has keys. */
  get #targetKind(): Extract<ValueKind, "map" | "set" | "object"> {
    const { base } = this.target;
    return base instanceof Map ? "map" : base instanceof Set ? "set" : "object";
  }

  #begin(op: number): ByteWriter {
    this.#writer.byte(op);
    this.#name(this.target);
    return this.#writer;
  }

  #name(draft: Draft): void {
    const unnamed: Draft[] = [];
    let named = draft;
    for (; named.parent && named.number === undefined; named = named.parent) unnamed.push(named);
    writeCount(this.#writer, named.number ?? 0);
    writeCount(this.#writer, unnamed.length);
    for (let next = unnamed.pop(); next; next = unnamed.pop()) {
      next.number = this.#named++;
      this.#value(next.key);
    }
  }

  #value(value: unknown, replaced?: unknown): void {
    const writer = this.#writer;
    if (typeof value === "string") return this.#text(value);
    this.#requireRoom(0);
    if (isObject(value)) this.#object(value, replaced);
    else if (typeof value === "number" && Object.is(value & MAX_COUNT, value))
      writeCount(writer.byte(WRITE_TAG.count), value);
    else writeScalar(writer, value);
  }

  #text(text: string): void {
    const writer = this.#writer;
    this.#requireRoom(text.length);
    if (writer.taggedAscii(WRITE_TAG.shortText, 1, text)) return;
    if (isShort(text)) writer.byte(WRITE_TAG.shortText).name(text);
    else writeScalar(writer, text);
  }

  #object(object: object, replaced: unknown): void {
    const writer = this.#writer;
    const draft = this.#draftOf(object);
    if (draft) {
      this.change.share(draft.base);
      writer.byte(WRITE_TAG.existing);
      return this.#name(draft);
    }
    const number = (this.#created ??= new Numbering()).add(object);
    if (number !== undefined) {
      this.change.share(object);
      return writeCount(writer.byte(TAG.reference), number);
    }
    this.change.growth.addObject(object);
    if (ArrayBuffer.isView(object)) this.#requireRoom(object.byteLength);
    if (writeObjectStart(writer, object)) this.#unfilled.push([object, replaced]);
  }

  #fill(): void {
    for (let next = this.#unfilled.pop(); next; next = this.#unfilled.pop()) {
      const [object, replaced] = next;
      if (Array.isArray(object)) this.#fillArray(object, replaced);
      else if (object instanceof Map || object instanceof Set) this.#fillCollection(object);
      else this.#fillObject(object as Fields, replaced);
    }
  }

  #fillObject(object: Fields, replaced: unknown): void {
    const before = isObject(replaced) && kindOf(replaced) === "object" ? replaced : undefined;
    writeCount(this.#writer, Object.keys(object).length);
    for (const key in object) {
      if (!hasOwn.call(object, key)) continue;
      const value = object[key];
      this.#text(key);
      this.#value(value, isObject(value) && (before as Fields | undefined)?.[key]);
    }
  }

  #fillCollection(collection: Map<unknown, unknown> | Set<unknown>): void {
    writeCount(this.#writer, collection.size);
    collection.forEach((value, key) => {
      if (collection instanceof Map) this.#value(key);
      this.#value(value);
    });
  }

  #fillArray(items: readonly unknown[], replaced: unknown): void {
    requireWithinLimit("array", items.length);
    writeCount(this.#writer, items.length);
    const draft = Array.isArray(replaced) ? this.#draftOf(replaced) : undefined;
    if (!draft && items.length < STRIDE) {
      for (const item of items) this.#value(item);
      return;
    }
    (this.#ranges ??= new RangeFinder(this.#drafts)).divide(items, draft, (at, range) => {
      const item = items[at];
      const isWorthNaming =
        range && (range.count > 1 || typeof item === "string" || isObject(item));
      if (isWorthNaming) this.#range(range);
      else this.#value(item);
    });
  }

  #range({ source, index, count }: Range): void {
    for (let at = index; at < index + count; at++)
      if (isObject(source.base[at])) this.change.shareElement(source.base[at] as object);
    this.#requireRoom(0);
    this.#writer.byte(WRITE_TAG.range);
    this.#name(source);
    writeCount(this.#writer, source.originOf(index)!);
    writeCount(this.#writer, count);
  }

  #requireRoom(bytes: number): void {
    if (this.#writer.length - this.#start + bytes <= this.#maxBytes) return;
    const message = `the writes of this call exceed ${this.#maxBytes} bytes; divide the work among several calls`;
    throw new ReplicationError("too-large", message);
  }
}

/** Returns what `text` adds to a long string that it replaces, as after `+=`. */
function suffixOf(text: unknown, replaced: unknown): string | undefined {
  if (typeof text !== "string" || typeof replaced !== "string") return undefined;
  const isLonger = replaced.length > MAX_SHORT_CHARACTERS && text.length > replaced.length;
  return isLonger && text.slice(0, replaced.length) === replaced
    ? text.slice(replaced.length)
    : undefined;
}

function isShort(text: string): boolean {
  return text.length <= MAX_SHORT_CHARACTERS && !NEEDS_UTF16.test(text);
}
