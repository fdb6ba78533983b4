import { ArrayOrigins } from "./array-origins.ts";
import {
  type Draft,
  type DraftScope,
  GuardedHandler,
  unsupported,
  type Route,
  type Writes,
} from "./draft.ts";
import { isObject, isScalar } from "./value-kind.ts";

/** The replacement of `removed` by `inserted` at index `start`. Every change takes this form. */
interface Splice {
  readonly start: number;
  readonly removed: unknown[];
  readonly inserted: unknown[];
}

/** Most elements by which a write past the end may extend an array. The gap holds `undefined`. */
const MAX_GAP = 1_000_000;
/** More arguments than this could overflow the stack. */
const MAX_SPREAD = 10_000;

/**
 * The draft of an array, and the handler of its proxy. It changes the array in place and keeps an
 * undo log, so that `shift` and `splice` run at their native speed.
 */
export class ArrayDraft extends GuardedHandler<unknown[]> implements Draft {
  readonly base: unknown[];
  readonly view: object;
  readonly route: Route;
  readonly #scope: DraftScope;
  readonly #splices: Splice[] = [];
  readonly #origins: ArrayOrigins;
  /** The original elements that were removed or overwritten. */
  readonly #lost: [origin: number, value: unknown][] = [];
  /** Maps each written object to the validated copy from `prepare`, which `commit` stores. */
  readonly #copies = new Map<unknown, unknown>();

  constructor(base: unknown[], route: Route, scope: DraftScope) {
    super();
    this.base = base;
    this.route = route;
    this.#scope = scope;
    this.#origins = new ArrayOrigins(base.length);
    this.view = new Proxy(base, this);
  }

  get(base: unknown[], key: string | symbol): unknown {
    this.#scope.requireOpen();
    if (Object.hasOwn(base, key)) return this.#expose(Reflect.get(base, key), key);
    switch (key) {
      case "push":
        return (...items: unknown[]) => this.#insert(base.length, items);
      case "unshift":
        return (...items: unknown[]) => this.#insert(0, items);
      case "pop":
        return () => this.#splice(-1, 1)[0];
      case "shift":
        return () => this.#splice(0, 1)[0];
      case "splice":
        return (...args: unknown[]) => this.#splice(...args);
      case "__proto__":
        return undefined;
      default:
        // Other methods run on the proxy, and so through these traps.
        return Reflect.get(base, key);
    }
  }

  override set(base: unknown[], key: string | symbol, value: unknown): boolean {
    if (key === "length") {
      if (!Number.isInteger(value) || (value as number) < 0) {
        throw new RangeError("Invalid array length");
      }
      this.#extendTo(value as number);
      this.#replace(value as number, base.length - (value as number), []);
      return true;
    }
    if (!isIndex(key)) return super.set(base, key, value);
    this.#extendTo(Number(key));
    this.#replace(Number(key), 1, [value]);
    return true;
  }

  /** Arrays in the state have no holes, so deleting an element sets it to `undefined`. */
  override deleteProperty(base: unknown[], key: string | symbol): boolean {
    if (!isIndex(key)) return super.deleteProperty(base, key);
    return Number(key) >= base.length || this.set(base, key, undefined);
  }

  getOwnPropertyDescriptor(base: unknown[], key: string | symbol): PropertyDescriptor | undefined {
    const descriptor = Reflect.getOwnPropertyDescriptor(base, key);
    return descriptor && { ...descriptor, value: this.get(base, key) };
  }

  current(): object {
    return this.base;
  }

  prepare(writes: Writes): void {
    for (const { start, removed, inserted } of this.#splices) {
      writes.record(start);
      writes.record(removed.length);
      for (const [at, value] of inserted.entries()) {
        const copy = writes.adopt(value, start + at);
        if (isObject(value)) this.#copies.set(value, copy);
      }
    }
    for (const [origin, value] of this.#lost) writes.removed(origin, value);
    for (const at of this.#origins.written(this.base.length)) writes.added(at, this.#toStore(at));
  }

  commit(): void {
    for (const at of this.#origins.written(this.base.length)) this.base[at] = this.#toStore(at);
  }

  rollback(): void {
    for (const { start, removed, inserted } of this.#splices.toReversed()) {
      replaceRange(this.base, start, inserted.length, removed);
    }
  }

  #toStore(at: number): unknown {
    return this.#copies.get(this.base[at]) ?? this.base[at];
  }

  #expose(value: unknown, key: string | symbol): unknown {
    if (!isObject(value)) return value;
    return this.#scope.expose(value, this, key, this.#origins.of(Number(key)));
  }

  #insert(start: number, items: unknown[]): number {
    this.#replace(start, 0, items);
    return this.base.length;
  }

  /** Interprets its arguments as `Array.prototype.splice` does. */
  #splice(...args: unknown[]): unknown[] {
    const { length } = this.base;
    const offset = Math.trunc(Number(args[0])) || 0;
    const start = offset < 0 ? Math.max(0, length + offset) : Math.min(offset, length);
    const count = args.length === 1 ? length : Math.max(0, Math.trunc(Number(args[1])) || 0);
    const removed = this.base.slice(start, start + count);
    const views = removed.map((value, at) => this.#expose(value, String(start + at)));
    this.#replace(start, count, args.slice(2));
    return views;
  }

  #extendTo(length: number): void {
    const gap = length - this.base.length;
    if (gap > MAX_GAP) throw unsupported(`an array with a gap of ${gap} elements; use a Map`);
    if (gap > 0) this.#replace(this.base.length, 0, Array.from({ length: gap }));
  }

  #replace(start: number, count: number, items: unknown[]): void {
    this.#scope.requireOpen();
    const inserted = items.map((item) => (isScalar(item) ? item : this.#scope.unwrap(item)));
    const removed = this.base.slice(start, start + count);
    if (removed.length === 0 && inserted.length === 0) return;
    for (const [at, value] of removed.entries()) {
      const origin = this.#origins.of(start + at);
      if (origin !== undefined) this.#lost.push([origin, value]);
    }
    this.#origins.replace(start, removed.length, inserted.length);
    replaceRange(this.base, start, removed.length, inserted);
    this.#splices.push({ start, removed, inserted });
  }
}

function isIndex(key: string | symbol): key is string {
  return typeof key === "string" && /^(0|[1-9]\d*)$/.test(key);
}

function replaceRange(array: unknown[], start: number, count: number, items: unknown[]): void {
  array.splice(start, count, ...items.slice(0, MAX_SPREAD));
  for (let at = MAX_SPREAD; at < items.length; at += MAX_SPREAD) {
    array.splice(start + at, 0, ...items.slice(at, at + MAX_SPREAD));
  }
}
