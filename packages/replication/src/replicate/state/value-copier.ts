import { ReplicationError } from "../../replication-error.ts";
import { Numbering } from "./numbering.ts";
import {
  copyLeaf,
  emptyObjectLike,
  hasOwn,
  isObject,
  isScalar,
  kindOf,
  setProperty,
  type ValueKind,
} from "./value-kind.ts";

export interface CopyRules {
  /** Returns an object to use as it is in place of `value`, or `undefined` to copy `value`. */
  readonly keep?: (value: object) => object | undefined;
  /** Returns one object for all that stand for the same, such as a view and its base. */
  readonly identify?: (value: object) => object;
  /** Returns the object whose contents are copied in place of those of `value`. */
  readonly contentsOf?: (value: object) => object;
  /** Passes values that cannot be stored through by reference, instead of throwing. */
  readonly lenient?: boolean;
  /** Called with each scalar and key, the kind of each object, and the contents of each leaf. */
  readonly visit?: (value: unknown) => void;
  /** Called before each byte array is copied, with the total length of all so far. May throw. */
  readonly beforeBytes?: (total: number) => unknown;
  /** Stops the copy as soon as its serialized size is certain to exceed this. */
  readonly limit?: SizeLimit | undefined;
}

export interface SizeLimit {
  readonly bytes: number;
  /** The option that sets the limit, for the error message. */
  readonly name: string;
}

/** A container whose copy has been created but not yet filled. */
interface Unfilled {
  readonly source: object;
  readonly copy: object;
  readonly kind: ValueKind;
  readonly parent: Unfilled | undefined;
  /** Its key in `parent`. For the root, the `name` that was passed to `copy`. */
  readonly key: unknown;
}

/** Estimated size of a value's tag, length and number, once serialized. */
const VALUE_OVERHEAD_BYTES = 10;
/**
 * Most holes in all the arrays that one copier copies. A hole is copied as `undefined`, so without
 * a limit, `list[number] = 1` with a number from a request could exhaust the heap. It is high
 * because a lower one would change the replay of stored calls, such as `new Array(5_000_000)`.
 */
const MAX_HOLES = 16_000_000;

/**
 * Deep-copies values and rejects those that cannot be stored. Shared and circular references are
 * preserved, also between calls of `copy`. It does not recurse, so depth is unlimited.
 */
export class ValueCopier {
  /** Estimated serialized size of everything copied so far. */
  bytes = 0;
  readonly #rules: CopyRules;
  #originals: Numbering | undefined;
  /** By the number of their originals. */
  readonly #copies: object[] = [];
  readonly #unfilled: Unfilled[] = [];
  #holes = 0;
  #copiedBytes = 0;
  /** A lower bound of the serialized size, counted only if there is a limit. */
  #leastBytes = 0;

  constructor(rules: CopyRules = {}) {
    this.#rules = rules;
  }

  /**
   * @param name Describes `value` in an error message. A function is called only for an error.
   * @throws {ReplicationError} `not-storable`, `too-large`.
   */
  copy<T>(value: T, name: string | (() => string)): T {
    const copy = this.#start(value, undefined, name);
    for (let next = this.#unfilled.pop(); next; next = this.#unfilled.pop()) this.#fill(next);
    return copy as T;
  }

  /** Copies a scalar or a leaf. For a container, returns an empty copy that is filled later. */
  #start(value: unknown, parent: Unfilled | undefined, key: unknown): unknown {
    if (this.#rules.limit) this.#requireRoom(value, this.#rules.limit, parent, key);
    if (isScalar(value)) return this.#count(value);
    if (!isObject(value)) return this.#reject(value, parent, key);
    const identity = this.#rules.identify?.(value) ?? value;
    const kept = this.#rules.keep?.(value);
    if (kept) return kept;
    const originals = (this.#originals ??= new Numbering());
    const known = originals.numberOf(identity);
    if (known !== undefined) return this.#copies[known];
    const source = this.#rules.contentsOf?.(value) ?? value;
    const kind = kindOf(source);
    if (!kind) return this.#reject(value, parent, key);
    this.#count(kind);
    if (kind === "bytes") this.#reserveBytes((source as Uint8Array).length, parent, key);
    let copy: object;
    if (kind === "date" || kind === "bytes") {
      copy = copyLeaf(source as Date | Uint8Array);
      this.#count(kind === "date" ? (copy as Date).getTime() : copy);
    } else {
      copy = emptyLike(source, kind);
      this.#unfilled.push({ source, copy, kind, parent, key });
    }
    originals.add(identity);
    this.#copies.push(copy);
    return copy;
  }

  #fill(container: Unfilled): void {
    const { source, copy, kind } = container;
    if (kind === "array") {
      const items = source as unknown[];
      let isSparse = false;
      for (let at = 0; at < items.length; at++) {
        if (items[at] === undefined && !isSparse && !(at in items)) {
          isSparse = true;
          this.#countHoles(container);
        }
        (copy as unknown[]).push(this.#start(items[at], container, at));
      }
    } else if (kind === "map") {
      for (const [key, value] of source as Map<unknown, unknown>) {
        const copiedKey = this.#key(key, container);
        (copy as Map<unknown, unknown>).set(copiedKey, this.#start(value, container, key));
      }
    } else if (kind === "set") {
      for (const key of source as Set<unknown>) {
        (copy as Set<unknown>).add(this.#key(key, container));
      }
    } else {
      for (const key in source) {
        if (!hasOwn.call(source, key)) continue;
        this.#count(key);
        if (!this.#rules.lenient && Object.getOwnPropertyDescriptor(source, key)?.get) {
          const problem = "is a getter, which cannot be replicated; compute the value in a query";
          throw new ReplicationError("not-storable", `${pathOf(container, key)} ${problem}`);
        }
        const value = (source as Record<string, unknown>)[key];
        setProperty(copy, key, this.#start(value, container, key));
      }
    }
  }

  #countHoles({ source, parent, key }: Unfilled): void {
    const holes = (source as unknown[]).length - Object.keys(source).length;
    if ((this.#holes += holes) <= MAX_HOLES) return;
    const problem = `is an array with a gap of ${holes} elements, which cannot be replicated`;
    throw new ReplicationError("not-storable", `${pathOf(parent, key)} ${problem}; use a Map`);
  }

  #requireRoom(value: unknown, limit: SizeLimit, parent: Unfilled | undefined, key: unknown): void {
    // The tag, and at least a byte for each character or for the end of a container.
    this.#leastBytes += typeof value === "string" ? 1 + value.length : isObject(value) ? 2 : 1;
    if (typeof value === "number") this.#leastBytes += 8;
    this.#requireLimit(limit, parent, key);
  }

  #reserveBytes(length: number, parent: Unfilled | undefined, key: unknown): void {
    const { limit, beforeBytes } = this.#rules;
    beforeBytes?.((this.#copiedBytes += length));
    this.#leastBytes += length;
    if (limit) this.#requireLimit(limit, parent, key);
  }

  #requireLimit(limit: SizeLimit, parent: Unfilled | undefined, key: unknown): void {
    if (this.#leastBytes <= limit.bytes) return;
    const problem = `takes the call past ${limit.bytes} bytes, which exceeds ${limit.name}`;
    throw new ReplicationError("too-large", `${pathOf(parent, key)} ${problem}`);
  }

  #key(key: unknown, container: Unfilled): unknown {
    if (!isScalar(key) && !this.#rules.lenient) {
      throw keyNotStorable(pathOf(container.parent, container.key));
    }
    return this.#start(key, container, "key");
  }

  #count(value: unknown): unknown {
    if (this.#rules.lenient) return value;
    this.#rules.visit?.(value);
    this.bytes += VALUE_OVERHEAD_BYTES;
    if (typeof value === "string") this.bytes += 2 * value.length;
    else if (typeof value === "bigint") this.bytes += value.toString(16).length;
    else if (ArrayBuffer.isView(value)) this.bytes += value.byteLength;
    return value;
  }

  #reject(value: unknown, parent: Unfilled | undefined, key: unknown): unknown {
    if (this.#rules.lenient) return value;
    const type = isObject(value)
      ? `an instance of ${value.constructor?.name || "a class"}`
      : `a ${typeof value}`;
    throw new ReplicationError(
      "not-storable",
      `${pathOf(parent, key)} is ${type}, which cannot be replicated; use plain objects, arrays, ` +
        "Map, Set, Date, Uint8Array, strings, numbers, bigints, booleans, null and undefined",
    );
  }
}

/**
 * Returns a deep copy of any value that replicated state can contain. Use it inside actions and
 * queries, where `structuredClone` throws. Shared and circular references are preserved.
 *
 * @throws {ReplicationError} `not-storable`.
 */
export function deepCopy<T>(value: T): T {
  return new ValueCopier().copy(value, "deepCopy(): value");
}

function emptyLike(source: object, kind: ValueKind): object {
  if (kind === "object") return emptyObjectLike(source);
  if (kind === "array") return [];
  return kind === "map" ? new Map() : new Set();
}

export function keyNotStorable(container: string): ReplicationError {
  return new ReplicationError(
    "not-storable",
    `${container} cannot have an object, function or symbol as a key or Set member; use an ID`,
  );
}

/** Formats the way from the root to a value, such as `order.items[2]`. */
function pathOf(parent: Unfilled | undefined, key: unknown): string {
  let path = "";
  let step = key;
  for (let container = parent; container; container = container.parent) {
    const isName = container.kind === "object" && /^[\w$]+$/.test(String(step));
    const quoted = typeof step === "string" ? JSON.stringify(step) : String(step);
    path = (isName ? `.${String(step)}` : `[${quoted}]`) + path;
    step = container.key;
  }
  return String(typeof step === "function" ? step() : step) + path;
}
