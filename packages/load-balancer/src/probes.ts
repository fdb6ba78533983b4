import { type Clock, withTimeout } from "@quorate/runtime";
import { outsideTraces } from "@quorate/runtime/tracing/internal";
import type { BalancerCore } from "./core/balancer-core.ts";
import type { Endpoint } from "./endpoint.ts";

/** The load that a server reports. A response with a negative or NaN value is ignored. */
export interface ProbeResponse {
  /** Number of requests in flight on the server, from all clients. */
  readonly inFlight: number;
  /** The server's recent median latency at about this load, in ms. */
  readonly latencyMs: number;
}

/** Queries a server's load. After a second, the signal aborts and the result is ignored. */
export type Probe = (endpoint: Endpoint, signal: AbortSignal) => Promise<ProbeResponse>;

/** Further probes are skipped, and the policy uses the responses that it already has. */
const MAX_CONCURRENT = 64;
const TIMEOUT_MS = 1_000;

/** Sends the probes that a policy requests, in the background. */
export class Probes {
  readonly #core: BalancerCore;
  readonly #probe: Probe;
  readonly #clock: Clock;
  readonly #running = new Set<AbortController>();

  constructor(core: BalancerCore, probe: Probe, clock: Clock) {
    this.#core = core;
    this.#probe = probe;
    this.#clock = clock;
  }

  send(nowMs: number): void {
    const { policy } = this.#core;
    if (policy.nextProbe === undefined) return;
    for (let slot = policy.nextProbe(nowMs); slot >= 0; slot = policy.nextProbe(nowMs)) {
      if (this.#running.size < MAX_CONCURRENT) this.#startProbe(slot);
    }
  }

  stop(): void {
    for (const running of this.#running) running.abort();
  }

  #startProbe(slot: number): void {
    void outsideTraces(() => this.#sendProbe(slot));
  }

  async #sendProbe(slot: number): Promise<void> {
    const { fleet, policy } = this.#core;
    const endpoint = fleet.endpoints[slot] as Endpoint;
    const running = new AbortController();
    this.#running.add(running);
    try {
      const { inFlight, latencyMs } = await withTimeout(
        this.#clock,
        TIMEOUT_MS,
        running,
        (signal) => this.#probe(endpoint, signal),
      );
      // The slot may have been reassigned in the meantime.
      if (fleet.endpoints[slot]?.id !== endpoint.id) return;
      if (!(inFlight >= 0 && latencyMs >= 0 && Number.isFinite(inFlight + latencyMs))) return;
      // Servers may report an average, but policies count in integers.
      policy.probed?.(slot, this.#clock.now(), Math.round(inFlight), latencyMs);
    } catch {
      // Prequal handles a failed probe by leaving the endpoint out of its pool.
    } finally {
      this.#running.delete(running);
    }
  }
}
