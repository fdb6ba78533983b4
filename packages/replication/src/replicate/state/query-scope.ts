import { CollectionDraft } from "./collection-draft.ts";
import { type Draft, type DraftScope, type WrapNext, usedAfterReturn } from "./draft.ts";
import { LazyCopy } from "./lazy-copy.ts";
import { keyCountOf, MAX_SMALL_ENTRIES, referenceCounts } from "./object-facts.ts";
import { ValueCopier } from "./value-copier.ts";
import { copyLeaf, isObject, kindOf } from "./value-kind.ts";

type Fields = Record<string, unknown>;

/** The values that scans of one Map have passed, in order, and their copies. */
interface Scanned {
  readonly values: object[];
  readonly copies: object[];
  /** How many of them have been entered in the scope's index. */
  indexed: number;
}

/** Most objects that are copied in advance for one scanned entry. The others get views. */
const MAX_COPIES_PER_ENTRY = 16;
/** A longer byte array is copied only if the query reads it. */
const MAX_SMALL_BYTES = 256;

/**
 * One query's access to the state. The query never receives an object of the state, so there is
 * nothing to track or to roll back.
 *
 * A lookup returns a view. A scan returns plain copies of small entries, which cost far less than
 * proxies. Indexing a copy would cost more than making it, and an object with only one reference
 * can be found again through its container, so only shared objects are indexed immediately.
 */
export class QueryScope implements DraftScope {
  /** The view or copy that the query has in place of each object. */
  readonly #index = new Map<object, object>();
  readonly #lazyCopies = new Map<object, LazyCopy>();
  readonly #scanned = new Map<Draft, Scanned>();
  #copiesLeft = 0;
  #isOpen = true;

  /** Returns a copy of `value` that remains valid after `close`. */
  detach<T>(value: T): T {
    if (!isObject(value)) return value;
    const contentsOf = (object: object): object => this.#lazyCopies.get(object)?.fill() ?? object;
    return new ValueCopier({ identify: contentsOf, contentsOf, lenient: true }).copy(
      value,
      "the result",
    );
  }

  close(): void {
    this.#isOpen = false;
  }

  requireOpen(): void {
    if (!this.#isOpen) throw usedAfterReturn();
  }

  wrap(value: unknown, parent?: Draft): unknown {
    if (!isObject(value)) return value;
    const scanned = parent && this.#scanned.get(parent);
    if (scanned) {
      for (; scanned.indexed < scanned.values.length; scanned.indexed++) {
        this.#index.set(scanned.values[scanned.indexed]!, scanned.copies[scanned.indexed]!);
      }
    }
    return this.#index.get(value) ?? this.#createView(value);
  }

  wrapInOrder(parent: Draft): WrapNext {
    const { values, copies } = this.#scanned.getOrInsert(parent, {
      values: [],
      copies: [],
      indexed: 0,
    });
    let at = 0;
    return (value) => {
      if (at === copies.length) {
        values.push(value);
        copies.push(this.copyEntry(value) as object);
      }
      return copies[at++];
    };
  }

  unwrap(value: unknown): unknown {
    // An object that the query wrote is not part of the state, so `wrap` returns it as it is.
    if (isObject(value)) this.#index.set(value, value);
    return value;
  }

  /** Same as `wrap`, but the container must retain the result instead of calling again. */
  copyEntry(value: unknown): unknown {
    this.#copiesLeft = MAX_COPIES_PER_ENTRY;
    return this.#copy(value);
  }

  #copy(value: unknown): unknown {
    if (!isObject(value)) return value;
    const known = this.#index.get(value);
    if (known) return known;
    const copy = this.#copiesLeft-- > 0 ? this.#copyIfSmall(value) : undefined;
    return copy ?? this.#createView(value);
  }

  #copyIfSmall(value: object): object | undefined {
    if (value.constructor === Object) return this.#copyRecord(value as Fields);
    if (Array.isArray(value)) {
      if (value.length > MAX_SMALL_ENTRIES || value.some(isLongBytes)) return undefined;
      const copy: unknown[] = this.#register(value, value.slice());
      for (let at = 0; at < copy.length; at++) copy[at] = this.#copy(copy[at]);
      return copy;
    }
    if (value instanceof Date) return this.#register(value, new Date(value.getTime()));
    const isSmallSet = value instanceof Set && value.size <= MAX_SMALL_ENTRIES;
    return isSmallSet ? this.#register(value, new Set(value)) : undefined;
  }

  #copyRecord(record: Fields): Fields | undefined {
    if (keyCountOf(record) > MAX_SMALL_ENTRIES) return undefined;
    let isFlat = true;
    for (const key in record) {
      const field = record[key];
      if (!isObject(field)) continue;
      if (isLongBytes(field)) return undefined;
      isFlat = false;
    }
    const copy = this.#register(record, { ...record });
    if (isFlat) return copy;
    for (const key in record) if (isObject(record[key])) copy[key] = this.#copy(record[key]);
    return copy;
  }

  #register<Copy extends object>(value: object, copy: Copy): Copy {
    if (referenceCounts.has(value)) this.#index.set(value, copy);
    return copy;
  }

  #createView(value: object): object {
    const kind = kindOf(value);
    let view: object;
    if (kind === "date" || kind === "bytes") view = copyLeaf(value as Date);
    else if (kind === "map" || kind === "set") {
      ({ view } = new CollectionDraft(value as Set<unknown>, this));
    } else {
      const lazy = new LazyCopy(value, this);
      view = new Proxy(value, lazy);
      this.#lazyCopies.set(view, lazy);
    }
    this.#index.set(value, view);
    return view;
  }
}

function isLongBytes(value: unknown): boolean {
  return ArrayBuffer.isView(value) && value.byteLength > MAX_SMALL_BYTES;
}
