import { ReplicationError } from "../../replication-error.ts";

/** Tracks the changes that one action makes to one object of the state. */
export interface Draft {
  /** The object in the state. */
  readonly base: object;
  /** The stand-in for `base` that the action receives. */
  readonly view: object;
  /** Hash of the keys by which the action first reached this object. */
  readonly path: number;
  /**
   * Returns an object that has the changes made so far. It may be `base`, and must not be changed.
   */
  current(): object;
  /** Passes each change to `writes`. May throw, so it must leave `rollback` possible. */
  prepare(writes: Writes): void;
  commit(): void;
  rollback(): void;
}

/** Receives the changes of a draft. */
export interface Writes {
  /** Adds a scalar or a byte array to the action's digest. */
  record(value: unknown): void;
  /** Validates and records a value that was written at `key`, and returns the copy to store. */
  adopt(value: unknown, key: unknown): unknown;
}

/** The transaction, as its drafts use it. */
export interface DraftScope {
  /** Throws if the action has returned. */
  requireOpen(): void;
  /** Returns what an action sees of `value`, which is stored in `parent` at `key`. */
  expose(value: unknown, parent: Draft, key: unknown): unknown;
  /** Returns the object behind a view. Any other value is returned as it is. */
  unwrap(value: unknown): unknown;
  /** Whether `value` is an object that the action created and wrote into the state. */
  isNew(value: unknown): boolean;
}

/** Base of the proxy handlers. Rejects every change that a subclass does not track. */
export abstract class GuardedHandler<T extends object> implements ProxyHandler<T> {
  set(_base: T, key: string | symbol, _value: unknown): boolean {
    throw unsupported(`setting the property ${String(key)} of an array, Map or Set`);
  }

  deleteProperty(_base: T, key: string | symbol): boolean {
    throw unsupported(`deleting the property ${String(key)} of an array, Map or Set`);
  }

  defineProperty(): boolean {
    throw unsupported("Object.defineProperty");
  }

  setPrototypeOf(): boolean {
    throw unsupported("Object.setPrototypeOf");
  }

  preventExtensions(): boolean {
    throw unsupported("freezing or sealing an object");
  }
}

export function unsupported(operation: string): ReplicationError {
  return new ReplicationError("not-storable", `replicated state does not support ${operation}`);
}
