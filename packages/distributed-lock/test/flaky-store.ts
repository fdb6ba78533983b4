import type { CoordinationStore, StoreCall } from "../src/index.ts";

/** The fault, if any, to inject into a call. */
export type Fate =
  | "answered"
  /** The request is dropped silently. */
  | "lost"
  /** The request takes effect, but the response is dropped. */
  | "answer-lost"
  /** The connection is refused, which is a retryable error. */
  | "refused"
  /** The call rejects with this error. */
  | Error
  /** The request is delayed until the promise resolves. */
  | Promise<void>;

/** One client's connection to a store, with fault injection for each call. */
export class FlakyStore {
  readonly calls: string[] = [];
  /** Called with the method's name for each call. */
  fate: (method: keyof CoordinationStore) => Fate = () => "answered";

  /** Wraps `store` for this client. */
  to(store: CoordinationStore): CoordinationStore {
    return new Proxy(store, {
      get: (target, method: keyof CoordinationStore) => {
        const value: unknown = Reflect.get(target, method, target);
        if (typeof value !== "function") return value;
        return async (...values: unknown[]): Promise<unknown> => {
          this.calls.push(method);
          const run = (): Promise<unknown> => Reflect.apply(value, target, values);
          return this.#deliver(this.fate(method), run, values.at(-1) as StoreCall | undefined);
        };
      },
    });
  }

  async #deliver(fate: Fate, run: () => Promise<unknown>, call?: StoreCall): Promise<unknown> {
    if (fate === "answered") return run();
    if (fate instanceof Error) throw fate;
    if (fate === "refused") throw new Error("connection refused");
    if (fate === "answer-lost") void run().catch(() => {});
    else if (fate !== "lost") await fate;
    if (typeof fate !== "string") return run();
    return new Promise((_, reject) => {
      call?.signal?.addEventListener("abort", () => reject(new Error("aborted")));
    });
  }
}
