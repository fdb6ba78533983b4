import { type Draft, type DraftScope, GuardedHandler, type Writes } from "./draft.ts";
import { type Entries, Overlay } from "./overlay.ts";
import { keyNotStorable } from "./value-copier.ts";
import { isScalar } from "./value-kind.ts";

type Collection = Map<unknown, unknown> | Set<unknown>;
type Callback = (value: unknown, key: unknown, collection: object) => void;

/**
 * The draft of a Map or a Set, and the handler of its proxy. A Set is treated as a Map from each
 * member to itself.
 */
export class CollectionDraft extends GuardedHandler<Collection> implements Draft {
  readonly base: Collection;
  readonly view: object;
  readonly path: number;
  readonly #scope: DraftScope;
  readonly #overlay: Overlay;
  readonly #isMap: boolean;

  constructor(base: Collection, path: number, scope: DraftScope) {
    super();
    this.base = base;
    this.path = path;
    this.#scope = scope;
    this.#isMap = "get" in base;
    this.#overlay = new Overlay("get" in base ? base : membersOf(base));
    this.view = new Proxy(base, this);
  }

  get(base: Collection, name: string | symbol): unknown {
    this.#scope.requireOpen();
    if (name === "size") return base.size + this.#overlay.growth;
    const builtIn: unknown = Reflect.get(base, name);
    if (typeof builtIn !== "function" || name === "constructor") return builtIn;
    return (...args: unknown[]): unknown => {
      this.#scope.requireOpen();
      return this.#call(name, builtIn as () => unknown, args);
    };
  }

  current(): Collection {
    if (this.#overlay.isEmpty) return this.base;
    const keys = [...this.#overlay.keys()];
    return this.#isMap ? new Map(keys.map((key) => [key, this.#overlay.get(key)])) : new Set(keys);
  }

  prepare(writes: Writes): void {
    this.#overlay.prepare(writes);
  }

  commit(): void {
    this.#overlay.commit();
  }

  rollback(): void {}

  #call(method: string | symbol, builtIn: () => unknown, args: unknown[]): unknown {
    const [key, value] = args;
    switch (method) {
      case "has":
        return this.#overlay.has(key);
      case "get":
        return this.#valueOf(key);
      case "set":
        return this.#write(key, value);
      case "add":
        return this.#write(key, key);
      case "getOrInsert":
      case "getOrInsertComputed":
        if (!this.#overlay.has(key)) {
          this.#write(key, method === "getOrInsert" ? value : (value as Function)(key));
        }
        return this.#valueOf(key);
      case "delete":
        return this.#overlay.delete(key);
      case "clear":
        for (const each of this.#overlay.keys()) this.#overlay.delete(each);
        return undefined;
      case "forEach":
        for (const each of this.#overlay.keys()) {
          (key as Callback).call(value, this.#valueOf(each), each, this.view);
        }
        return undefined;
      case "keys":
      case "values":
      case "entries":
        return this.#iterate(method);
      case Symbol.iterator:
        return this.#iterate(this.#isMap ? "entries" : "keys");
      default:
        // Set operations such as `union` change nothing, and return only scalars.
        return Reflect.apply(builtIn, this.#isMap ? this.view : this.current(), args);
    }
  }

  #valueOf(key: unknown): unknown {
    return this.#scope.expose(this.#overlay.get(key), this, key);
  }

  #write(key: unknown, value: unknown): object {
    if (!isScalar(key)) throw keyNotStorable(`a ${this.#isMap ? "Map" : "Set"} in the state`);
    this.#overlay.set(key, this.#scope.unwrap(value));
    return this.view;
  }

  *#iterate(part: "keys" | "values" | "entries"): Generator {
    for (const key of this.#overlay.keys()) {
      this.#scope.requireOpen();
      if (part === "keys") yield key;
      else yield part === "values" ? this.#valueOf(key) : [key, this.#valueOf(key)];
    }
  }
}

function membersOf(set: Set<unknown>): Entries {
  return {
    has: (member) => set.has(member),
    get: (member) => member,
    set: (member) => set.add(member),
    delete: (member) => set.delete(member),
    keys: () => set,
  };
}
