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
 * Multiplexes all watches of a store on one gRPC stream. The stream is open only while there are
 * watches, because it would outlive `client.close()` and keep the process alive. If it breaks, every
 * waiter is woken, checks its condition, and watches again on a new stream.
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
    const opening = (this.#stream ??= this.#open());
    const watchId = String(++this.#lastId);
    const send = (request: IWatchRequest): void =>
      void opening.then(
        (stream) => this.#stream === opening && stream.write(request),
        () => {},
      );
    await new Promise<void>((created, failed) => {
      this.#watches.set(watchId, { wake, created, failed });
      send({ create_request: { ...keys, watch_id: watchId } });
    });
    return () => {
      if (this.#remove(watchId)) send({ cancel_request: { watch_id: watchId } });
    };
  }

  /** Cancels the stream. Does not wait for one that is still connecting. */
  close(): void {
    this.#stream?.then(
      (stream) => {
        // The client resets all its connections if a stream is cancelled before it has ended.
        stream.end();
        stream.cancel();
      },
      () => {},
    );
    this.#break(new Error("the watch stream was closed"));
  }

  #open(): Promise<Stream> {
    // A stream can emit several of these events, which must not affect the one that replaced it.
    const onBroken = (error: Error): void => {
      if (this.#stream === opening) this.#break(error);
    };
    const opening = this.#client.watchClient.watch().then((stream) => {
      stream.on("data", (response) => this.#receive(response));
      stream.on("error", onBroken);
      stream.on("end", () => onBroken(new Error("etcd closed the watch stream")));
      return stream;
    });
    opening.catch(onBroken);
    return opening;
  }

  /** Returns whether the watch existed. */
  #remove(watchId: string): boolean {
    const existed = this.#watches.delete(watchId);
    if (this.#watches.size === 0) this.close();
    return existed;
  }

  #receive({ watch_id, created, canceled, events }: IWatchResponse): void {
    const watch = this.#watches.get(watch_id);
    if (!watch) return;
    if (canceled) {
      this.#remove(watch_id);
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
