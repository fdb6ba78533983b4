import type { ExtendedKvClient, KvCache } from "@quorate/kv";
import { pause, systemClock } from "@quorate/runtime";
import { RESTART_REQUESTS } from "./restart-requests.ts";

const RETRY_MS = 1_000;

/** Follows which instances any gateway has asked to restart. It owns its client. */
export class RequestedRestarts {
  readonly #coordination: ExtendedKvClient;
  readonly #stopping = new AbortController();
  #requests: KvCache | undefined;

  constructor(coordination: ExtendedKvClient) {
    this.#coordination = coordination;
  }

  /** False while the requests are unknown, so that no failure is excused. */
  readonly has = (id: string): boolean =>
    this.#requests?.isStale === false && this.#requests.get(RESTART_REQUESTS + id) !== undefined;

  /** Resolves after the first load, which needs a majority of the nodes, or after `stop`. */
  async start(): Promise<void> {
    const { signal } = this.#stopping;
    while (!this.#requests && !signal.aborted) {
      try {
        this.#requests = await this.#coordination.cache(RESTART_REQUESTS, { signal });
      } catch {
        await pause(systemClock, RETRY_MS, [signal]);
      }
    }
  }

  stop(): Promise<void> {
    this.#stopping.abort();
    return this.#coordination.stop();
  }
}
