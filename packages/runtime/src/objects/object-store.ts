import type { QuorateError } from "../errors.ts";

/** An entry in the listing of an `ObjectStore`. */
export interface StoredObject {
  readonly name: string;
  readonly bytes: number;
}

/** A store of named objects, such as backups: a directory, a bucket, or your own implementation. */
export interface ObjectStore<Listed = StoredObject> {
  /** Whether objects are encrypted before they are stored. A wrapper should pass this on. */
  readonly isEncrypted?: boolean | undefined;
  /** Lists all objects, sorted by name. */
  list(): Promise<readonly Listed[]>;
  /**
   * Stores an object atomically, replacing any with the same name. Resolves when it is durable. If
   * `chunks` throws, the object is unchanged.
   */
  put(name: string, chunks: AsyncIterable<Uint8Array>): Promise<void>;
  /**
   * Reads an object in chunks of any size. If it does not exist, the iteration throws `not-found`,
   * which an archive of `@quorate/kv` expects as a `KvError`.
   */
  get(name: string): AsyncIterable<Uint8Array>;
  /** Removes an object. Also resolves if it does not exist. */
  remove(name: string): Promise<void>;
}

/** The error class that a store throws, which is that of the package that exposes the store. */
export type StoreErrorClass = new (
  code: "invalid-option" | "not-found" | "refused" | "unavailable",
  message: string,
  options?: ErrorOptions,
) => QuorateError;
