import type { ExtendedKvClient, KvCache } from "@quorate/kv";
import { type Clock, pause, systemClock } from "@quorate/runtime";
import type { ServiceInstance } from "../gateway/core/availability.ts";
import { RESTART_REQUESTS, STOPPED } from "./restart-requests.ts";

const RETRY_MS = 1_000;
/**
 * The time allowed for a start. An instance that takes longer may be crashing, which a gateway
 * cannot distinguish from a slow start.
 */
const START_MS = 10_000;

/**
 * Watches the restart requests of all gateways, so that each can tell a planned absence from a
 * failure. `restart-requests.ts` describes the protocol. `stop` also stops the given client.
 */
export class RequestedRestarts {
  readonly #coordination: ExtendedKvClient;
  readonly #stopping = new AbortController();
  readonly #drainMsOf: (service: string) => number;
  readonly #clock: Clock;
  /**
   * By instance, when this gateway first saw it down during the current step of its restart. The
   * revision identifies the step: that of the request while it stops, then that of its `STOPPED`
   * key.
   */
  readonly #absences = new Map<string, { readonly revision: number; readonly sinceMs: number }>();
  /** Undefined until the first load. */
  #requests: KvCache | undefined;

  /** @param drainMsOf Returns the time that an instance of a service may take to stop. */
  constructor(
    coordination: ExtendedKvClient,
    drainMsOf: (service: string) => number,
    clock: Clock = systemClock,
  ) {
    this.#coordination = coordination;
    this.#drainMsOf = drainMsOf;
    this.#clock = clock;
  }

  /** Whether a restart of the instance is requested, and its current step is not overdue. */
  explains({ id, state, service }: ServiceInstance & { readonly id: string }): boolean {
    const requests = this.#requests?.isStale ? undefined : this.#requests;
    const request = requests?.get(RESTART_REQUESTS + id);
    if (!request) return false;
    if (state === "up" || state === "healthy") return true;
    const stopped = requests?.get(RESTART_REQUESTS + id + STOPPED);
    const { modRevision: revision } = stopped ?? request;
    const nowMs = this.#clock.now();
    if (this.#absences.get(id)?.revision !== revision)
      this.#absences.set(id, { revision, sinceMs: nowMs });
    const drainMs = stopped || service === undefined ? 0 : this.#drainMsOf(service);
    return nowMs - this.#absences.get(id)!.sinceMs < drainMs + START_MS;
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
