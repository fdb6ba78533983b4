/**
 * The Maps and Sets that actions and queries receive. They are real ones, because libraries
 * recognize no proxy as a Map, but all their methods go to a draft.
 */
import { inspect } from "node:util";
import { unsupported } from "./draft.ts";

export type Collection = Map<unknown, unknown> | Set<unknown>;
export type Part = "keys" | "values" | "entries";

/** The contents behind a view. A Set is treated as a Map from each member to itself. */
export interface Contents {
  readonly size: number;
  has(key: unknown): boolean;
  get(key: unknown): unknown;
  set(key: unknown, value: unknown): void;
  delete(key: unknown): boolean;
  iterate(part: Part): IterableIterator<unknown>;
  /** Returns an ordinary Map or Set with the changes made so far. It must not be changed. */
  withChanges(): Collection;
}

/**
 * The only native entry of a view. `structuredClone` bypasses the methods, and would otherwise
 * return an empty collection. It throws on a symbol, and quotes the description.
 */
const UNCLONEABLE = Symbol("replicated state: use deepCopy() instead of structuredClone()");

function defineView(Native: MapConstructor | SetConstructor): (contents: Contents) => object {
  const isMap = Native === Map;
  const insert = Reflect.get(Native.prototype, isMap ? "set" : "add") as (key: unknown) => void;

  class View extends (Native as new () => object) {
    readonly #contents: Contents;

    constructor(contents: Contents) {
      super();
      this.#contents = contents;
    }

    get size(): number {
      return this.#contents.size;
    }

    has(key: unknown): boolean {
      return this.#contents.has(key);
    }

    get(key: unknown): unknown {
      return this.#contents.get(key);
    }

    set(key: unknown, value: unknown): this {
      this.#contents.set(key, value);
      return this;
    }

    add(member: unknown): this {
      // A Set has no negative zero.
      this.#contents.set(member, member === 0 ? 0 : member);
      return this;
    }

    getOrInsert(key: unknown, value: unknown): unknown {
      return (this.has(key) ? this : this.set(key, value)).get(key);
    }

    getOrInsertComputed(key: unknown, compute: (key: unknown) => unknown): unknown {
      return (this.has(key) ? this : this.set(key, compute(key))).get(key);
    }

    delete(key: unknown): boolean {
      return this.#contents.delete(key);
    }

    clear(): void {
      for (const key of this.keys()) this.delete(key);
    }

    forEach(callback: (...args: unknown[]) => void, receiver?: unknown): void {
      for (const entry of this.entries() as Iterable<unknown[]>) {
        callback.call(receiver, entry[1], entry[0], this);
      }
    }

    keys(): Iterable<unknown> {
      return this.#contents.iterate("keys");
    }

    values(): Iterable<unknown> {
      return this.#contents.iterate("values");
    }

    entries(): Iterable<unknown> {
      return this.#contents.iterate("entries");
    }

    [Symbol.iterator](): Iterable<unknown> {
      return isMap ? this.entries() : this.keys();
    }

    [inspect.custom](): Collection {
      return this.#contents.withChanges();
    }

    // A view has exactly the methods that the native class has in this version of Node.js.
    static {
      const { prototype } = this;
      for (const name of Object.getOwnPropertyNames(prototype)) {
        // Libraries create a copy with `new value.constructor()`, so that is inherited.
        if (name === "constructor" || !(name in Native.prototype)) {
          Reflect.deleteProperty(prototype, name);
        }
      }
      for (const name of Object.getOwnPropertyNames(Native.prototype)) {
        if (name === "constructor" || Object.hasOwn(prototype, name)) continue;
        const method = Reflect.get(Native.prototype, name) as () => unknown;
        // Set operations such as `union` change nothing, and return only scalars.
        const value = function (this: View, ...args: unknown[]): unknown {
          if (isMap) throw unsupported(`Map.prototype.${name}`);
          return Reflect.apply(method, this.#contents.withChanges(), args);
        };
        Object.defineProperty(prototype, name, { value });
      }
    }
  }

  return (contents) => {
    const view = new View(contents);
    insert.call(view, UNCLONEABLE);
    return view;
  };
}

export const createMapView: (contents: Contents) => object = defineView(Map);
export const createSetView: (contents: Contents) => object = defineView(Set);
