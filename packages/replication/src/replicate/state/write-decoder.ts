import type { ByteReader } from "../../core/byte-reader.ts";
import { ReplicationError } from "../../replication-error.ts";
import { hasRoom, insert, OverflowError } from "./engine-limits.ts";
import { adjustKeyCount, keyCountOf } from "./object-facts.ts";
import { replaceRange } from "./splice.ts";
import { readObject, readScalar, TAG } from "./state-codec.ts";
import { applyChange, SizeChange, sizeOfState } from "./state-size.ts";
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
 * @throws {OverflowError} Before any change.
 */
export function applyWrites(
  reader: ByteReader,
  state: object,
  onTouch?: (object: object) => void,
): void {
  const size = sizeOfState(state);
  const change = new SizeChange();
  // Names refer to the state before the call, so all are resolved before the first change.
  const writes = new WriteDecoder(reader, state, change).readAll();
  requireRoom(writes);
  for (const write of writes) {
    onTouch?.(write.target);
    execute(write, change);
  }
  applyChange(size, change);
}

/** A write, for people. `before` is absent for a new key. */
export interface DescribedWrite {
  readonly path: readonly unknown[];
  readonly kind: "set" | "delete" | "splice";
  /** The index at which a splice starts. */
  readonly at?: number;
  readonly before?: unknown;
  readonly value?: unknown;
}

/** Reads the writes of one call without applying them. The result shares objects with `state`. */
export function describeWrites(reader: ByteReader, state: object): DescribedWrite[] {
  const paths = new Map<unknown, unknown[]>([[state, []]]);
  const writes = new WriteDecoder(reader, state, new SizeChange(), paths).readAll();
  return writes.map(({ op, target, key, count, value }): DescribedWrite => {
    const path = paths.get(target)!;
    if (op === OP.time)
      return { path, kind: "set", before: target, value: new Date(value as number) };
    if (op === OP.splice || op === OP.bytes) {
      const at = key as number;
      const end = at + (op === OP.splice ? count : (value as Uint8Array).length);
      return { path, kind: "splice", at, before: (target as unknown[]).slice(at, end), value };
    }
    const isSet = target instanceof Set;
    const exists =
      isSet || target instanceof Map ? target.has(key) : Object.hasOwn(target, key as string);
    return {
      path: [...path, key],
      kind: op === OP.delete ? "delete" : "set",
      ...(exists && { before: isSet ? key : valueAt(target, key) }),
      ...(op === OP.set && { value: isSet ? key : value }),
    };
  });
}

/** Release 0.3.0 logged writes that overflow a Map or a Set. */
function requireRoom(writes: readonly Write[]): void {
  let changes: Map<object, { readonly deleted: Set<unknown>; added: number }> | undefined;
  for (const { op, target, key } of writes) {
    if (!(target instanceof Map || target instanceof Set) || hasRoom(target, writes.length))
      continue;
    changes ??= new Map();
    const change = changes.getOrInsert(target, { deleted: new Set(), added: 0 });
    if (op === OP.delete) change.deleted.add(key);
    else if (!target.has(key) || change.deleted.has(key)) change.added++;
    if (!hasRoom(target, change.added - change.deleted.size)) throw new OverflowError();
  }
}

function valueAt(container: object, key: unknown): unknown {
  return container instanceof Map ? container.get(key) : Reflect.get(container, key as string);
}

function execute({ op, target, key, count, value }: Write, change: SizeChange): void {
  if (op === OP.time) (target as Date).setTime(value as number);
  else if (op === OP.bytes) (target as Uint8Array).set(value as Uint8Array, key as number);
  else if (Array.isArray(target)) {
    for (let at = 0; at < count; at++) change.removeEntry("array", 0, target[(key as number) + at]);
    for (const item of value as unknown[]) change.addEntry("array", 0, item);
    replaceRange(target, key as number, count, value as unknown[]);
  } else if (target instanceof Set) {
    if (op === OP.delete) {
      if (target.delete(key)) change.removeEntry("set", key, key);
    } else if (!target.has(key)) {
      change.addEntry("set", key, key);
      insert(target, key, key);
    }
  } else if (target instanceof Map) {
    const old: unknown = target.get(key);
    if (op === OP.delete) {
      if (target.delete(key)) change.removeEntry("map", key, old);
      return;
    }
    const { size } = target;
    insert(target, key, value);
    if (target.size > size) change.addEntry("map", key, value);
    else change.replaceValue(old, value);
  } else writeProperty(op, target as Record<string, unknown>, key as string, value, change);
}

function writeProperty(
  op: number,
  target: Record<string, unknown>,
  key: string,
  value: unknown,
  change: SizeChange,
): void {
  const wasPresent = Object.hasOwn(target, key);
  if (wasPresent !== (op === OP.set)) {
    change.resize(keyCountOf(target), wasPresent ? -1 : 1);
    adjustKeyCount(target, wasPresent ? -1 : 1);
    if (wasPresent) change.removeEntry("object", key, target[key]);
    else change.addEntry("object", key, value);
  } else if (wasPresent) change.replaceValue(target[key], value);
  if (op === OP.set) setProperty(target, key, value);
  else Reflect.deleteProperty(target, key);
}

/** Decodes the format of `write-format.ts`. */
class WriteDecoder {
  readonly #change: SizeChange;
  readonly #reader: ByteReader;
  readonly #named: object[];
  readonly #created: object[] = [];
  readonly #unfilled: object[] = [];
  readonly #paths: Map<unknown, unknown[]> | undefined;

  /** @param paths Receives the keys that lead to each named object. */
  constructor(
    reader: ByteReader,
    state: object,
    change: SizeChange,
    paths?: Map<unknown, unknown[]>,
  ) {
    this.#paths = paths;
    this.#change = change;
    this.#reader = reader;
    this.#named = [state];
  }

  readAll(): Write[] {
    const writes: Write[] = [];
    for (let op = this.#reader.byte(); op !== OP.end; op = this.#reader.byte()) {
      writes.push(this.#read(op));
      this.#fill();
    }
    for (const object of this.#created) this.#change.growth.addObject(object);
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
      const parent = object;
      const key = this.#value();
      object = valueAt(parent, key);
      this.#paths?.set(object, [...this.#paths.get(parent)!, key]);
      this.#named.push(object as object);
    }
    if (isObject(object)) return object;
    throw new ReplicationError("corrupt", "a write names an object that the state does not have");
  }

  #value(tag: number = this.#reader.byte()): unknown {
    const reader = this.#reader;
    if (tag === WRITE_TAG.count) return readCount(reader);
    if (tag === WRITE_TAG.shortText) return reader.name();
    if (tag === WRITE_TAG.existing || tag === TAG.reference) {
      const object = tag === TAG.reference ? this.#created[readCount(reader)]! : this.#find();
      this.#change.share(object);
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
      if (isObject(item)) this.#change.shareElement(item);
      items.push(item);
    }
  }
}
