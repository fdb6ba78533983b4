import type { WatchEvent } from "../../watch/watch-event.ts";
import type { WatchRequest } from "../../watch/watch-request.ts";
import type { ExtendedKvWatch, WatchBatch } from "./kv-watch.ts";

interface Reader {
  readonly resolve: (result: IteratorResult<WatchBatch>) => void;
  readonly reject: (reason: unknown) => void;
}

/** Supplies watches with events. */
export interface WatchSource {
  /** Increases each time the store is replaced. */
  readonly storeGeneration: number;
  /** Starts delivering events, from the position in `watch.request`. */
  attach(watch: ClientWatch): void;
  /** Stops delivering events. */
  detach(watch: ClientWatch): void;
  requestProgress(): void;
}

export interface ClientWatchOptions {
  readonly reportsProgress: boolean;
  readonly timeoutMs: number;
  /** Maximum size of the unread events. Further events are fetched again later. */
  readonly maxBufferedBytes: number;
  readonly signal: AbortSignal | undefined;
}

/** The client's state of one watch: its position and unread batches. It outlives connections. */
export class ClientWatch implements ExtendedKvWatch {
  readonly started: Promise<number>;
  /** The watch fails after this many ms without a node that serves it. */
  readonly timeoutMs: number;
  /** The ID that the source assigned when the watch was last attached. */
  watchId = 0;
  /** When the watch was last attached, on the source's clock. */
  attachedAtMs = 0;
  /** The source's `storeGeneration` when the watch started. Its position is valid only there. */
  storeGeneration = 0;
  readonly #request: Required<WatchRequest>;
  readonly #reportsProgress: boolean;
  readonly #maxBufferedBytes: number;
  readonly #signal: AbortSignal | undefined;
  readonly #source: WatchSource;
  /** The first revision that has not been fully received. 0 until the start revision is known. */
  #next = 0;
  /** The number of events of revision `#next` that have been received in fragments. */
  #receivedOfNext = 0;
  /** The number of those events that the current node has yet to repeat. */
  #skip = 0;
  /** Whether a node, and not just the caller, confirmed that the store reached `#next - 1`. */
  #isConfirmed = false;
  #batches: { readonly batch: WatchBatch; readonly bytes: number }[] = [];
  #bufferedBytes = 0;
  #readers: Reader[] = [];
  #isAttached = false;
  /** Undefined while the watch runs. An error stays here until it has been thrown to a reader. */
  #end: { readonly error: unknown } | "ended" | undefined;

  /** @param starting Resolves with the start revision. */
  constructor(
    request: Required<WatchRequest>,
    { reportsProgress, timeoutMs, maxBufferedBytes, signal }: ClientWatchOptions,
    source: WatchSource,
    starting: Promise<number>,
  ) {
    this.#request = request;
    this.#reportsProgress = reportsProgress;
    this.timeoutMs = timeoutMs;
    this.#maxBufferedBytes = maxBufferedBytes;
    this.#signal = signal;
    this.#source = source;
    signal?.addEventListener("abort", this.#abort, { once: true });
    this.started = starting.then((revision) => {
      this.#next = revision;
      this.storeGeneration = source.storeGeneration;
      this.#isConfirmed = request.startRevision === 0;
      this.#attach();
      return revision;
    });
    this.started.catch((error: unknown) => this.fail(error));
    if (signal?.aborted) this.#abort();
  }

  /** The request that resumes this watch at its current position. */
  get request(): Required<WatchRequest> {
    return { ...this.#request, startRevision: this.#next };
  }

  /** A revision that the store is known to have reached, or 0. */
  get confirmedRevision(): number {
    return this.#isConfirmed ? this.#next - 1 : 0;
  }

  /** Called when `request` is sent to a node, which will repeat a partly received revision. */
  onResume(): void {
    this.#skip = this.#receivedOfNext;
  }

  /**
   * Accepts events. Returns false if the buffer is full: they are dropped and the watch detaches.
   */
  receive(events: readonly WatchEvent[], isFragment: boolean, bytes: number): boolean {
    if (this.#bufferedBytes > 0 && this.#bufferedBytes + bytes > this.#maxBufferedBytes) {
      this.#isAttached = false;
      return false;
    }
    this.#isConfirmed = true;
    const fresh = this.#dropDuplicates(events);
    const last = events.at(-1)!.kv.modRevision;
    if (isFragment) {
      const before = last === this.#next ? this.#receivedOfNext : 0;
      const ofLast = fresh.filter(({ kv }) => kv.modRevision === last).length;
      this.#next = last;
      this.#receivedOfNext = before + ofLast;
    } else {
      this.#next = last + 1;
      this.#receivedOfNext = 0;
    }
    if (fresh.length > 0 || !isFragment) {
      this.#enqueue({ revision: last, events: fresh, isFragment }, bytes);
    }
    return true;
  }

  /** Records that every event up to `revision` has been received. */
  progress(revision: number): void {
    if (revision + 1 < this.#next || this.#receivedOfNext > 0) return;
    this.#next = revision + 1;
    this.#isConfirmed = true;
    if (!this.#reportsProgress) return;
    // A new progress mark supersedes an unread one.
    const last = this.#batches.at(-1);
    if (last?.batch.events.length === 0) {
      this.#batches.pop();
      this.#bufferedBytes -= last.bytes;
    }
    this.#enqueue({ revision, events: [], isFragment: false }, 0);
  }

  /** Ends the watch with an error. The reader receives the buffered batches first. */
  fail(error: unknown): void {
    if (this.#end) return;
    this.#end = { error };
    this.#release();
    const [first] = this.#readers.splice(0, 1);
    if (!first) return;
    this.#end = "ended";
    first.reject(error);
    this.#endReaders();
  }

  next(): Promise<IteratorResult<WatchBatch>> {
    const first = this.#batches.shift();
    if (first) {
      this.#bufferedBytes -= first.bytes;
      if (this.#batches.length === 0) this.#attach();
      return Promise.resolve({ done: false, value: first.batch });
    }
    const end = this.#end;
    if (end === undefined) {
      return new Promise((resolve, reject) => this.#readers.push({ resolve, reject }));
    }
    this.#end = "ended";
    return end === "ended"
      ? Promise.resolve({ done: true, value: undefined })
      : Promise.reject(end.error);
  }

  return(): Promise<IteratorResult<WatchBatch>> {
    this.#batches = [];
    if (this.#end === undefined) {
      this.#end = "ended";
      this.#release();
    }
    this.#end = "ended";
    this.#endReaders();
    return Promise.resolve({ done: true, value: undefined });
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  requestProgress(): void {
    if (this.#isAttached) this.#source.requestProgress();
  }

  async stop(): Promise<void> {
    await this.return();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.return();
  }

  readonly #abort = (): void => {
    this.#batches = [];
    this.fail(this.#signal?.reason);
  };

  // Duplicates occur only if the previous node was lost between two fragments of a revision.
  #dropDuplicates(events: readonly WatchEvent[]): readonly WatchEvent[] {
    if (this.#skip === 0) return events;
    let duplicates = 0;
    while (duplicates < this.#skip && events[duplicates]?.kv.modRevision === this.#next)
      duplicates++;
    this.#skip -= duplicates;
    return events.slice(duplicates);
  }

  #enqueue(batch: WatchBatch, bytes: number): void {
    const reader = this.#readers.shift();
    if (reader) return reader.resolve({ done: false, value: batch });
    this.#batches.push({ batch, bytes });
    this.#bufferedBytes += bytes;
  }

  #attach(): void {
    if (this.#isAttached || this.#end || this.#next === 0) return;
    this.#isAttached = true;
    this.#source.attach(this);
  }

  #release(): void {
    if (this.#isAttached) this.#source.detach(this);
    this.#isAttached = false;
    this.#signal?.removeEventListener("abort", this.#abort);
  }

  #endReaders(): void {
    for (const { resolve } of this.#readers.splice(0)) resolve({ done: true, value: undefined });
  }
}
