import type { Entry } from "@quorate/kv/internal";
import type { Contender } from "../src/index.ts";
import { QueueKeys } from "../src/quorate/queue-keys.ts";
import type { Queues } from "./store-observer.ts";

const PREFIX = "locks/";
const QUEUE = /^locks\/queues\/([^/]+)\//;

/** The queues of the replicated store, at the newest revision that any replica has applied. */
export class KvQueues implements Queues {
  readonly #keys = new QueueKeys(PREFIX);
  readonly #byQueue = new Map<string, Map<string, Contender>>();
  #revision = 0;

  /** Records that a replica applied a revision. Returns true for the first replica to do so. */
  wrote(revision: number, entries: readonly Entry[]): boolean {
    if (revision <= this.#revision) return false;
    this.#revision = revision;
    for (const entry of entries) {
      const queue = QUEUE.exec(entry.key)?.[1];
      if (queue !== undefined) this.#put(decodeURIComponent(queue), entry);
    }
    return true;
  }

  names(): readonly string[] {
    return [...this.#byQueue.keys()];
  }

  contenders(queue: string): readonly Contender[] {
    const contenders = [...(this.#byQueue.get(queue)?.values() ?? [])];
    return contenders.toSorted((a, b) => Number(a.token - b.token));
  }

  #put(queue: string, entry: Entry): void {
    const contenders = this.#byQueue.get(queue) ?? new Map<string, Contender>();
    this.#byQueue.set(queue, contenders);
    if (entry.version === 0) return void contenders.delete(entry.key);
    const key = Buffer.from(entry.key, "latin1");
    const value = Buffer.from(entry.value, "latin1");
    const contender = this.#keys.contenderOf(queue, { ...entry, key, value });
    contenders.set(entry.key, contender);
  }
}
