/** An entry in the listing of an `ObjectStore`. */
export interface StoredObject {
  readonly name: string;
  readonly bytes: number;
}

/** The storage of an archive: a directory, a bucket, or your own implementation. */
export interface ObjectStore {
  /** Lists all objects, sorted by name. */
  list(): Promise<readonly StoredObject[]>;
  /** Stores an object atomically, replacing any with the same name. Resolves when it is durable. */
  put(name: string, chunks: AsyncIterable<Uint8Array>): Promise<void>;
  /** Reads an object in chunks of any size. @throws {KvError} `not-found`, during iteration. */
  get(name: string): AsyncIterable<Uint8Array>;
  /** Removes an object. Also resolves if it does not exist. */
  remove(name: string): Promise<void>;
}
