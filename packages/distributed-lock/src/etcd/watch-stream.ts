import type { Etcd3, IDuplexStream, IWatchRequest, IWatchResponse } from "etcd3";

/** A key or range to watch, and the kinds of event to filter out. */
export interface WatchedKeys {
  readonly key: Buffer;
  readonly range_end?: Buffer;
  readonly filters: ("Noput" | "Nodelete")[];
}

interface Watch {
  /** Called with the changed keys, or with an empty array if the watch was interrupted. */
  readonly wake: (changed: readonly string[]) => void;
  readonly created: () => void;
  readonly failed: (error: Error) => void;
}

type Stream = IDuplexStream<IWatchRequest, IWatchResponse>;

/**
 * Multiplexes all watches of a store on one gRPC stream, which is opened on first use. If the
 * stream breaks, every waiter is woken, checks its condition, and watches again on a new stream.
 */
export class WatchStream {
  readonly #client: Pick<Etcd3, "watchClient">;
  #stream: Promise<Stream> | undefined;
  readonly #watches = new Map<string, Watch>();
  #lastId = 0;

  constructor(client: Pick<Etcd3, "watchClient">) {
    this.#client = client;
  }

  /**
   * Calls `wake` for each change. Resolves with a function that cancels the watch, once the server
   * has created it.
   */
  async listen(keys: WatchedKeys, wake: (changed: readonly string[]) => void): Promise<() => void> {
    const stream = await this.#opened();
    const watchId = String(++this.#lastId);
    await new Promise<void>((created, failed) => {
      this.#watches.set(watchId, { wake, created, failed });
      stream.write({ create_request: { ...keys, watch_id: watchId } });
    });
    return () => {
      if (!this.#watches.delete(watchId)) return;
      stream.write({ cancel_request: { watch_id: watchId } });
    };
  }

  /** Cancels the stream. Does not wait for one that is still connecting. */
  close(): void {
    this.#stream?.then(
      (stream) => stream.cancel(),
      () => {},
    );
  }

  async #opened(): Promise<Stream> {
    this.#stream ??= this.#open();
    return this.#stream;
  }

  async #open(): Promise<Stream> {
    try {
      const stream = await this.#client.watchClient.watch();
      let isBroken = false;
      // A stream can emit both events. The second must not affect the stream that replaced it.
      const onBroken = (error: Error): void => {
        if (!isBroken) this.#break(error);
        isBroken = true;
      };
      stream.on("data", (response) => this.#receive(response));
      stream.on("error", onBroken);
      stream.on("end", () => onBroken(new Error("etcd closed the watch stream")));
      return stream;
    } catch (error) {
      this.#stream = undefined;
      throw error;
    }
  }

  #receive({ watch_id, created, canceled, events }: IWatchResponse): void {
    const watch = this.#watches.get(watch_id);
    if (!watch) return;
    if (canceled) {
      this.#watches.delete(watch_id);
      watch.failed(new Error("etcd canceled the watch"));
      watch.wake([]);
    } else if (created) {
      watch.created();
    } else if (events.length > 0) {
      watch.wake(events.map(({ kv }) => kv.key.toString()));
    }
  }

  #break(error: Error): void {
    this.#stream = undefined;
    const watches = [...this.#watches.values()];
    this.#watches.clear();
    for (const { wake, failed } of watches) {
      failed(error);
      wake([]);
    }
  }
}
