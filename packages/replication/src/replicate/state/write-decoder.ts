import type { ByteReader } from "../../core/byte-reader.ts";
import { ReplicationError } from "../../replication-error.ts";
import { adjustKeyCount, possiblyShared } from "./object-facts.ts";
import { replaceRange } from "./splice.ts";
import { readObject, readScalar, TAG } from "./state-codec.ts";
import { isObject, setProperty } from "./value-kind.ts";
import { OP, readCount, WRITE_TAG } from "./write-format.ts";

interface Write {
  readonly op: number;
  readonly target: object;
  /** For a splice or bytes, the index at which they start. */
  readonly key: unknown;
  /** The number of elements that a splice removes. */
  readonly count: number;
  readonly value: unknown;
}

/**
 * Reads the writes of one call, and applies them to `state`.
 *
 * @param onTouch Called with each object before it changes.
 * @throws {ReplicationError} `corrupt`.
 */
export function applyWrites(
  reader: ByteReader,
  state: object,
  onTouch?: (object: object) => void,
): void {
  const decoder = new WriteDecoder(reader, state);
  // Names refer to the state before the call, so all are resolved before the first change.
  const writes = decoder.readAll();
  const { gained } = decoder;
  const lose = gained && ((value: unknown): void => countReference(gained, value, -1));
  for (const write of writes) {
    onTouch?.(write.target);
    execute(write, lose);
  }
  gained?.forEach((count, object) => count > 0 && possiblyShared.add(object as object));
}

function valueAt(container: object, key: unknown): unknown {
  return container instanceof Map ? container.get(key) : Reflect.get(container, key as string);
}

function countReference(gained: Map<unknown, number>, value: unknown, change: 1 | -1): void {
  const count = gained.get(value);
  if (count !== undefined || change === 1) gained.set(value, (count ?? 0) + change);
}

/** @param lose Called with each value that the write removes or replaces. */
function execute({ op, target, key, count, value }: Write, lose?: (value: unknown) => void): void {
  if (op === OP.time) (target as Date).setTime(value as number);
  else if (op === OP.bytes) (target as Uint8Array).set(value as Uint8Array, key as number);
  else if (Array.isArray(target)) {
    if (lose) for (let at = 0; at < count; at++) lose(target[(key as number) + at]);
    replaceRange(target, key as number, count, value as unknown[]);
  } else if (target instanceof Set) {
    if (op === OP.set) target.add(key);
    else target.delete(key);
  } else if (target instanceof Map) {
    lose?.(target.get(key));
    if (op === OP.set) target.set(key, value);
    else target.delete(key);
  } else {
    const wasPresent = Object.hasOwn(target, key as string);
    if (wasPresent) lose?.(Reflect.get(target, key as string));
    if (wasPresent !== (op === OP.set)) adjustKeyCount(target, wasPresent ? -1 : 1);
    if (op === OP.set) setProperty(target, key as string, value);
    else Reflect.deleteProperty(target, key as string);
  }
}

/** Decodes the format of `write-format.ts`. */
class WriteDecoder {
  /** The references that each existing object gains. Queries must know which ones are shared. */
  gained: Map<unknown, number> | undefined;
  readonly #reader: ByteReader;
  readonly #named: object[];
  readonly #created: object[] = [];
  readonly #unfilled: object[] = [];

  constructor(reader: ByteReader, state: object) {
    this.#reader = reader;
    this.#named = [state];
  }

  readAll(): Write[] {
    const writes: Write[] = [];
    for (let op = this.#reader.byte(); op !== OP.end; op = this.#reader.byte()) {
      writes.push(this.#read(op));
      this.#fill();
    }
    return writes;
  }

  #read(op: number): Write {
    const reader = this.#reader;
    const target = this.#find();
    if (op === OP.time) return { op, target, key: 0, count: 0, value: reader.float() };
    if (op === OP.bytes)
      return { op, target, key: readCount(reader), count: 0, value: reader.bytes() };
    if (op === OP.splice) {
      const key = readCount(reader);
      const count = readCount(reader);
      return { op, target, key, count, value: this.#readItems([]) };
    }
    const key = this.#value();
    if (op === OP.append) {
      const value = (valueAt(target, key) as string) + (this.#value() as string);
      return { op: OP.set, target, key, count: 0, value };
    }
    const hasValue = op === OP.set && !(target instanceof Set);
    return { op, target, key, count: 0, value: hasValue ? this.#value() : undefined };
  }

  #find(): object {
    let object: unknown = this.#named[readCount(this.#reader)];
    for (let left = readCount(this.#reader); left > 0 && isObject(object); left--) {
      object = valueAt(object, this.#value());
      this.#named.push(object as object);
    }
    if (isObject(object)) return object;
    throw new ReplicationError("corrupt", "a write names an object that the state does not have");
  }

  #value(tag: number = this.#reader.byte()): unknown {
    const reader = this.#reader;
    if (tag === WRITE_TAG.count) return readCount(reader);
    if (tag === WRITE_TAG.shortText) return reader.name();
    if (tag === WRITE_TAG.existing) {
      const object = this.#find();
      countReference((this.gained ??= new Map<unknown, number>()), object, 1);
      return object;
    }
    if (tag === TAG.reference) {
      const object = this.#created[readCount(reader)]!;
      possiblyShared.add(object);
      return object;
    }
    if (tag < TAG.object) return readScalar(tag, reader);
    const object = readObject(tag, reader);
    this.#created.push(object);
    if (tag < TAG.date || tag === TAG.objectWithoutPrototype) this.#unfilled.push(object);
    return object;
  }

  #fill(): void {
    for (let object = this.#unfilled.pop(); object; object = this.#unfilled.pop()) {
      if (Array.isArray(object)) this.#readItems(object);
      else for (let left = readCount(this.#reader); left > 0; left--) this.#readEntry(object);
    }
  }

  #readEntry(object: object): void {
    if (object instanceof Set) object.add(this.#value());
    else if (object instanceof Map) object.set(this.#value(), this.#value());
    else setProperty(object, this.#value() as string, this.#value());
  }

  #readItems(items: unknown[]): unknown[] {
    const reader = this.#reader;
    for (const length = readCount(reader); items.length < length;) {
      const tag = reader.byte();
      if (tag === WRITE_TAG.range) this.#readRange(items);
      else items.push(this.#value(tag));
    }
    return items;
  }

  #readRange(items: unknown[]): void {
    const source = this.#find() as unknown[];
    const start = readCount(this.#reader);
    for (let at = start, end = start + readCount(this.#reader); at < end; at++) {
      const item = source[at];
      if (isObject(item)) possiblyShared.add(item);
      items.push(item);
    }
  }
}
