import { LruMap } from "@quorate/runtime/internal";
import type { SentResults } from "../entries/sent-results.ts";

/** Beyond either limit, the results of the least recently active client are dropped. */
const MAX_STORED_CLIENTS = 10_000;
const MAX_STORED_BYTES = 64 * 1024 * 1024;

/**
 * The results of each client's last batch. Every node that serves clients stores them, so that a
 * client whose node fails gets them from another.
 */
export class ClientResults {
  readonly #byCaller = new LruMap<string, { sequence: number; results: SentResults }>();
  #bytes = 0;

  get(caller: string, sequence: number): SentResults | undefined {
    const stored = this.#byCaller.get(caller);
    return stored?.sequence === sequence ? stored.results : undefined;
  }

  set(caller: string, sequence: number, { joined, ends }: SentResults): void {
    this.#remove(caller);
    // A pooled buffer would keep its whole pool alive.
    const results = { joined: new Uint8Array(joined), ends };
    this.#byCaller.set(caller, { sequence, results });
    this.#bytes += results.joined.length;
    while (this.#byCaller.size > MAX_STORED_CLIENTS || this.#bytes > MAX_STORED_BYTES) {
      this.#remove(this.#byCaller.oldest!.key);
    }
  }

  #remove(caller: string): void {
    this.#bytes -= this.#byCaller.get(caller)?.results.joined.length ?? 0;
    this.#byCaller.delete(caller);
  }
}
