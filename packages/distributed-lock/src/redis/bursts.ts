import { outsideTraces } from "@quorate/runtime/tracing/internal";

/** The most requests in one script call, during which Redis serves no other client. */
const MAX_BURST = 100;

/** Sends similar requests in one script call, and returns a result for each. */
type SendAll<Request, Result> = (requests: readonly Request[]) => Promise<readonly Result[]>;

interface Burst<Request, Result> {
  readonly requests: Request[];
  readonly results: Promise<readonly Result[]>;
  readonly send: () => void;
}

/**
 * Combines consecutive requests with the same key. A request is held back only if the previous one
 * had its key and a call is in flight, and only until the end of this turn of the event loop.
 * Requests are never reordered, provided that `flush` is called before any other command is sent.
 */
export class Bursts<Request, Result> {
  readonly #sendAll: SendAll<Request, Result>;
  #lastKey: string | undefined;
  #inFlight = 0;
  #pending: Burst<Request, Result> | undefined;

  constructor(sendAll: SendAll<Request, Result>) {
    this.#sendAll = sendAll;
  }

  async add(key: string, request: Request): Promise<Result> {
    if (key !== this.#lastKey || this.#inFlight === 0) {
      this.flush();
      this.#lastKey = key;
      return (await this.#send([request]))[0]!;
    }
    const { requests, results } = (this.#pending ??= this.#startBurst());
    const index = requests.push(request) - 1;
    if (requests.length === MAX_BURST) this.flush();
    return (await results)[index]!;
  }

  /** Sends the requests that are held back. */
  flush(): void {
    const burst = this.#pending;
    this.#pending = undefined;
    burst?.send();
  }

  #startBurst(): Burst<Request, Result> {
    const requests: Request[] = [];
    const immediate = setImmediate(() => this.flush());
    let send!: () => void;
    const results = new Promise<readonly Result[]>((resolve) => {
      send = () => {
        clearImmediate(immediate);
        resolve(outsideTraces(() => this.#send(requests)));
      };
    });
    return { requests, results, send };
  }

  async #send(requests: readonly Request[]): Promise<readonly Result[]> {
    this.#inFlight++;
    try {
      return await this.#sendAll(requests);
    } finally {
      if (--this.#inFlight === 0) this.flush();
    }
  }
}
