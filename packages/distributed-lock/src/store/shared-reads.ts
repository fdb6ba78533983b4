import { outsideTraces } from "@quorate/runtime/tracing/internal";

interface Read {
  readonly inFlight: Promise<unknown>;
  next?: Promise<unknown>;
}

/**
 * Coalesces identical concurrent reads. At most one read per key is in flight, and callers that
 * arrive in the meantime share the next one. Each caller therefore gets a result that was read
 * after its call, and a thousand callers cost only a few reads.
 */
export class SharedReads {
  readonly #reads = new Map<string, Read>();

  /** Calls with the same `key` must pass equivalent `load` functions, which must always settle. */
  read<T>(key: string, load: () => Promise<T>): Promise<T> {
    const read = this.#reads.get(key);
    if (!read) return this.#start(key, load);
    const start = (): Promise<T> => outsideTraces(() => this.#start(key, load));
    read.next ??= read.inFlight.then(start, start);
    return read.next as Promise<T>;
  }

  #start<T>(key: string, load: () => Promise<T>): Promise<T> {
    const inFlight = load();
    const read: Read = { inFlight };
    this.#reads.set(key, read);
    const end = (): void => {
      if (!read.next) this.#reads.delete(key);
    };
    inFlight.then(end, end);
    return inFlight;
  }
}

interface PendingRead<Key, Value> {
  readonly key: Key;
  readonly resolve: (value: Value) => void;
  readonly reject: (error: unknown) => void;
}

/**
 * Batches distinct concurrent reads. At most one batch is in flight, and reads that arrive in the
 * meantime go into the next batches, each of at most `maxBatchSize` reads.
 */
export class BatchedReads<Key, Value> {
  readonly #maxBatchSize: number;
  readonly #load: (keys: readonly Key[]) => Promise<readonly Value[]>;
  #waiting: PendingRead<Key, Value>[] = [];
  #isLoading = false;

  /** `load` must return its results in the order of the keys, and must always settle. */
  constructor(maxBatchSize: number, load: (keys: readonly Key[]) => Promise<readonly Value[]>) {
    this.#maxBatchSize = maxBatchSize;
    this.#load = load;
  }

  /** Rejects if this read's batch fails, or a batch that it is queued behind. */
  read(key: Key): Promise<Value> {
    return new Promise((resolve, reject) => {
      this.#waiting.push({ key, resolve, reject });
      if (!this.#isLoading) void outsideTraces(() => this.#loadAll());
    });
  }

  async #loadAll(): Promise<void> {
    this.#isLoading = true;
    while (this.#waiting.length > 0) {
      const batch = this.#waiting.splice(0, this.#maxBatchSize);
      try {
        const values = await this.#load(batch.map(({ key }) => key));
        for (const [at, { resolve }] of batch.entries()) resolve(values[at]!);
      } catch (error) {
        // Fail the queued reads too. Otherwise they would pile up while the server is down.
        for (const { reject } of [...batch, ...this.#waiting.splice(0)]) reject(error);
      }
    }
    this.#isLoading = false;
  }
}
