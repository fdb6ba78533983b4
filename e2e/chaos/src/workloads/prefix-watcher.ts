import {
  type KvClient,
  KvError,
  type KvWatch,
  utf8,
  type WatchBatch,
  withPrefix,
} from "@quorate/kv";
import { systemClock } from "@quorate/runtime";
import type { ChaosCluster } from "../chaos-cluster.ts";
import { withClient } from "../with-client.ts";

/** The watch is reopened after this many batches, to test resuming even without faults. */
const BATCHES_PER_WATCH = 200;
const PROGRESS_MS = 1_000;
/** Timeout for receiving the remaining events once the cluster has recovered. */
const CATCH_UP_TIMEOUT_MS = 60_000;

/** A put delivered by a watch. */
export interface WatchedPut {
  readonly key: string;
  readonly value: string;
  readonly revision: number;
}

/** Records every put under a prefix from the store's first revision, resuming after faults. */
export class PrefixWatcher {
  readonly puts: WatchedPut[] = [];
  readonly #prefix: string;
  readonly #client: (use: (kv: KvClient) => Promise<void>) => Promise<void>;
  readonly #stopping = new AbortController();
  #watches = 0;
  #failure: string | undefined;
  /** The revision up to which all events have been received. */
  #receivedRevision = 0;
  #targetRevision = Infinity;
  /** The events received so far of the next revision, which is still incomplete. */
  #fragment: WatchBatch["events"] = [];
  #running: Promise<void> = Promise.resolve();

  constructor(
    cluster: Pick<ChaosCluster, "clusterId" | "addresses">,
    name: string,
    prefix: string,
  ) {
    this.#prefix = prefix;
    const options = { watchProgressMs: PROGRESS_MS };
    this.#client = (use) => withClient(cluster, name, use, options);
  }

  /** The number of times that a new watch resumed from the previous one. */
  get resumed(): number {
    return Math.max(0, this.#watches - 1);
  }

  /** The reason why the watch failed or did not catch up, if any. */
  get failure(): string | undefined {
    return this.#failure;
  }

  start(): void {
    this.#running = this.#client((kv) => this.#run(kv)).catch((error: unknown) => {
      this.#failure = `the watch on ${this.#prefix} failed: ${String(error)}`;
    });
  }

  /** Resolves when all events up to `revision` have arrived, or the watch fails or times out. */
  async catchUp(revision: number): Promise<void> {
    this.#targetRevision = revision;
    if (this.#isDone) return this.stop();
    const timer = systemClock.setTimer(CATCH_UP_TIMEOUT_MS, () => {
      this.#failure = `the watch on ${this.#prefix} timed out at revision ${this.#receivedRevision} of ${revision}`;
      this.#stopping.abort();
    });
    await this.#running;
    timer.cancel();
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
    await this.#running;
  }

  get #isDone(): boolean {
    return this.#stopping.signal.aborted || this.#receivedRevision >= this.#targetRevision;
  }

  async #run(kv: KvClient): Promise<void> {
    const { signal } = this.#stopping;
    while (!this.#isDone) {
      this.#watches++;
      this.#fragment = [];
      const options = { startRevision: this.#receivedRevision + 1, progress: true, signal };
      try {
        await this.#consume(kv.watch(withPrefix(this.#prefix), options));
      } catch (error) {
        const isExpected = error instanceof KvError && error.code === "unavailable";
        if (!isExpected && !signal.aborted) throw error;
      }
    }
  }

  async #consume(watch: KvWatch): Promise<void> {
    let left = BATCHES_PER_WATCH;
    for await (const batch of watch) {
      this.#record(batch);
      if (this.#isDone || (--left <= 0 && !batch.isFragment)) return;
    }
  }

  #record({ events, revision, isFragment }: WatchBatch): void {
    this.#fragment = [...this.#fragment, ...events];
    if (isFragment) return;
    for (const { kv, kind } of this.#fragment) {
      if (kind !== "put") continue;
      this.puts.push({ key: utf8(kv.key), value: utf8(kv.value), revision: kv.modRevision });
    }
    this.#fragment = [];
    this.#receivedRevision = Math.max(this.#receivedRevision, revision);
  }
}
