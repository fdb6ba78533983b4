import { type Elements, readingMethod } from "./array-methods.ts";
import { GuardedHandler } from "./draft.ts";
import { emptyObjectLike, isObject, setProperty } from "./value-kind.ts";

/** The query, as a lazy copy uses it. */
interface Scope {
  requireOpen(): void;
  wrap(value: unknown): unknown;
  copyEntry(value: unknown): unknown;
}

/** Array methods that can cost as much as the whole array. They run natively on the copy. */
const WHOLE_ARRAY_METHODS: ReadonlySet<unknown> = new Set([
  "copyWithin",
  "fill",
  "filter",
  "flat",
  "flatMap",
  "forEach",
  "map",
  "reduce",
  "reduceRight",
  "reverse",
  "shift",
  "sort",
  "splice",
  "toReversed",
  "toSorted",
  "unshift",
]);
/** An array is copied once a query has read this fraction of its elements one by one. */
const SCAN_FRACTION = 1 / 32;

/**
 * Handles the proxy of an object or an array in a query. It reads from the state until the query
 * scans or changes the object, and from a copy afterwards.
 */
export class LazyCopy extends GuardedHandler<object> implements Elements {
  readonly #base: object;
  readonly #scope: Scope;
  #current: object;
  #lookupsLeft: number;

  constructor(base: object, scope: Scope) {
    super();
    this.#base = base;
    this.#current = base;
    this.#scope = scope;
    this.#lookupsLeft = Array.isArray(base) ? Math.ceil(base.length * SCAN_FRACTION) : Infinity;
  }

  get length(): number {
    return this.stored.length;
  }

  get stored(): readonly unknown[] {
    this.#scope.requireOpen();
    return this.#current as unknown[];
  }

  /** Returns the copy, which the first call makes. */
  fill(): object {
    const base = this.#base;
    const scope = this.#scope;
    scope.requireOpen();
    if (this.#current !== base) return this.#current;
    if (Array.isArray(base)) return (this.#current = base.map((item) => scope.copyEntry(item)));
    const copy = emptyObjectLike(base);
    for (const key of Object.keys(base)) {
      setProperty(copy, key, scope.copyEntry(Reflect.get(base, key)));
    }
    return (this.#current = copy);
  }

  slice(start: number, end: number): unknown[] {
    const items = this.stored.slice(start, end);
    for (let at = 0; at < items.length; at++)
      if (isObject(items[at])) items[at] = this.at(start + at);
    return items;
  }

  at(index: number): unknown {
    return this.#current === this.#base ? this.#read(index) : (this.#current as unknown[])[index];
  }

  get(base: object, key: string | symbol, view: object): unknown {
    this.#scope.requireOpen();
    if (key === "length" && Array.isArray(base)) return this.length;
    if (Object.hasOwn(this.#current, key)) return this.#read(key);
    if (key === "__proto__") return undefined;
    const inherited: unknown = Reflect.get(this.#current, key);
    if (!Array.isArray(base)) return inherited;
    // A search may return early, so it must not start by copying the array.
    if (!WHOLE_ARRAY_METHODS.has(key)) return readingMethod(key, this, view) ?? inherited;
    return (...args: unknown[]): unknown => {
      const result: unknown = Reflect.apply(inherited as () => unknown, this.fill(), args);
      return result === this.#current ? view : result;
    };
  }

  override set(_base: object, key: string | symbol, value: unknown): boolean {
    setProperty(this.fill(), key as string, value);
    return true;
  }

  override deleteProperty(_base: object, key: string | symbol): boolean {
    return Reflect.deleteProperty(this.fill(), key);
  }

  has(_base: object, key: string | symbol): boolean {
    this.#scope.requireOpen();
    return key === "__proto__" ? Object.hasOwn(this.#current, key) : key in this.#current;
  }

  ownKeys(): (string | symbol)[] {
    return Reflect.ownKeys(this.fill());
  }

  getOwnPropertyDescriptor(base: object, key: string | symbol): PropertyDescriptor | undefined {
    this.#scope.requireOpen();
    const descriptor = Reflect.getOwnPropertyDescriptor(this.#current, key);
    if (descriptor && this.#current === base) descriptor.value = this.#read(key);
    return descriptor;
  }

  #read(key: PropertyKey): unknown {
    const value = (this.#current as Record<PropertyKey, unknown>)[key];
    if (this.#current !== this.#base || !isObject(value)) return value;
    // Byte arrays do not count, because copying the others could cost far more than the lookups.
    if (ArrayBuffer.isView(value) || this.#lookupsLeft-- > 0) return this.#scope.wrap(value);
    return Reflect.get(this.fill(), key);
  }
}
