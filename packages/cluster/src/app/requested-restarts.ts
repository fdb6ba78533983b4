import type { ExtendedKvClient, KvCache } from "@quorate/kv";
import { type Clock, pause, systemClock } from "@quorate/runtime";
import { RESTART_REQUESTS } from "./restart-requests.ts";

const RETRY_MS = 1_000;

/**
 * Watches the restart requests of all gateways, so that each can tell a planned absence from a
 * failure. `restart-requests.ts` describes the protocol. `stop` also stops the given client.
 */
export class RequestedRestarts {
  readonly #coordination: ExtendedKvClient;
  readonly #stopping = new AbortController();
  readonly #clock: Clock;
  /** Undefined until the first load. */
  #requests: KvCache | undefined;

  constructor(coordination: ExtendedKvClient, clock: Clock = systemClock) {
    this.#coordination = coordination;
    this.#clock = clock;
  }

  /** Whether a restart waits for the instance. Its request ends when the restart gives up. */
  explains(id: string): boolean {
    const requests = this.#requests?.isStale ? undefined : this.#requests;
    return requests?.get(RESTART_REQUESTS + id) !== undefined;
  }

  /** Resolves after the first load, which needs a majority of the nodes, or after `stop`. */
  async start(): Promise<void> {
    const { signal } = this.#stopping;
    while (!this.#requests && !signal.aborted) {
      try {
        this.#requests = await this.#coordination.cache(RESTART_REQUESTS, { signal });
      } catch {
        await pause(this.#clock, RETRY_MS, [signal]);
      }
    }
  }

  stop(): Promise<void> {
    this.#stopping.abort();
    return this.#coordination.stop();
  }
}
