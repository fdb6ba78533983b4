import type { ExtendedKvClient, KvCache } from "@quorate/kv";
import { type Clock, pause, systemClock } from "@quorate/runtime";
import type { ServiceInstance } from "../gateway/core/availability.ts";
import { RESTART_REQUESTS, STOPPED } from "./restart-requests.ts";

const RETRY_MS = 1_000;
/** An instance that takes longer to start may be crashing, which a gateway cannot see. */
const START_MS = 10_000;

/** Follows which instances any gateway has asked to restart. It owns its client. */
export class RequestedRestarts {
  readonly #coordination: ExtendedKvClient;
  readonly #stopping = new AbortController();
  readonly #drainMsOf: (service: string) => number;
  readonly #clock: Clock;
  /** By instance: the latest step of its restart, and when it was first seen away during that step. */
  readonly #absences = new Map<string, { readonly revision: number; readonly sinceMs: number }>();
  #requests: KvCache | undefined;

  /** @param drainMsOf returns the time for which an instance of a service is away while it stops */
  constructor(
    coordination: ExtendedKvClient,
    drainMsOf: (service: string) => number,
    clock: Clock = systemClock,
  ) {
    this.#coordination = coordination;
    this.#drainMsOf = drainMsOf;
    this.#clock = clock;
  }

  /** Whether an instance is being restarted, and has not been away for longer than that takes. */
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
