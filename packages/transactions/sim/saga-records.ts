import type { Clock } from "@quorate/runtime";
import type { Decisions } from "../src/decisions.ts";
import { prefixMatcher } from "../src/prefix-matcher.ts";

/** Delivers one call to the store, for example over a faulty link. */
type Deliver = <T>(call: () => T) => Promise<T>;

/** An in-memory decision store that prunes, and reports what it writes and prunes. */
export class SagaRecords {
  onWrite: (key: string, record: string, release: number) => void = () => {};
  onPrune: (key: string) => void = () => {};
  readonly #clock: Clock;
  readonly #records = new Map<string, { readonly text: string; readonly atMs: number }>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  keys(prefix: string): string[] {
    return [...this.#records.keys()].filter((key) => key.startsWith(prefix));
  }

  /** @param release The writer's release, for `onWrite`. */
  decisions(deliver: Deliver = async (call) => call(), release = 0): Decisions {
    return {
      start: async () => {},
      commitWith: () => undefined,
      decide: (keys, text) => deliver(() => this.#find(keys) ?? this.#write(keys, text, release)),
      find: (keys) => deliver(() => this.#find(keys)),
      list: (prefix) =>
        deliver(() => this.keys(prefix).map((key) => ({ key, ageMs: this.#ageMs(key) }))),
      remove: (key) => deliver(() => void this.#records.delete(key)),
      forget: (prefix, olderThanMs) => deliver(() => this.#prune(prefix, olderThanMs, [])),
      prune: (...options) => deliver(() => this.#prune(...options)),
    };
  }

  #find(keys: readonly string[]): string | undefined {
    return keys.map((key) => this.#records.get(key)?.text).find((text) => text !== undefined);
  }

  #write(keys: readonly string[], text: string, release: number): string {
    for (const key of keys) {
      this.#records.set(key, { text, atMs: this.#clock.now() });
      this.onWrite(key, text, release);
    }
    return text;
  }

  #prune(prefix: string, olderThanMs: number, except: readonly string[]): void {
    const isRetained = prefixMatcher(except);
    for (const key of this.keys(prefix)) {
      if (this.#ageMs(key) <= olderThanMs || isRetained(key)) continue;
      this.onPrune(key);
      this.#records.delete(key);
    }
  }

  #ageMs(key: string): number {
    return this.#clock.now() - (this.#records.get(key)?.atMs ?? 0);
  }
}
