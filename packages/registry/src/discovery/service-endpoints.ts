import type { DiscoveredInstance } from "../core/service-view.ts";
import { type Health, isWorse } from "../instance.ts";
import type { RegistryWatch, ServiceSnapshot } from "./snapshot.ts";

/** An instance in the form of an `Endpoint` of `@quorate/load-balancer`. */
export interface ServiceEndpoint {
  readonly id: string;
  readonly url?: string;
  readonly host: string;
  readonly port: number;
  readonly weight?: number;
  readonly zone?: string;
  readonly priority?: number;
  /** The instance's metadata, with its version added under the key `version`. */
  readonly metadata?: Readonly<Record<string, string>>;
}

/**
 * Converts snapshots to lists of endpoints, and skips a list that equals the previous one. This is
 * not a generator, because a generator cannot be stopped while it waits for a snapshot.
 */
export class ServiceEndpoints implements RegistryWatch<readonly ServiceEndpoint[]> {
  readonly #snapshots: RegistryWatch<ServiceSnapshot>;
  readonly #worstHealth: Health;
  #previousJson: string | undefined;

  constructor(snapshots: RegistryWatch<ServiceSnapshot>, worstHealth: Health) {
    this.#snapshots = snapshots;
    this.#worstHealth = worstHealth;
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  async next(): Promise<IteratorResult<readonly ServiceEndpoint[]>> {
    for (;;) {
      const next = await this.#snapshots.next();
      if (next.done) return { done: true, value: undefined };
      const instances = next.value.instances;
      const endpoints = instances
        .filter(({ health }) => !isWorse(health, this.#worstHealth))
        .map(toEndpoint);
      const json = JSON.stringify(endpoints);
      if (json === this.#previousJson) continue;
      this.#previousJson = json;
      return { done: false, value: endpoints };
    }
  }

  async return(): Promise<IteratorResult<readonly ServiceEndpoint[]>> {
    await this.stop();
    return { done: true, value: undefined };
  }

  stop(): Promise<void> {
    return this.#snapshots.stop();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }
}

function toEndpoint(instance: DiscoveredInstance): ServiceEndpoint {
  const { id, url, host, port, weight, zone, priority, version } = instance;
  const metadata = { ...instance.metadata, ...(version !== undefined && { version }) };
  return {
    id,
    // A load balancer would reject the whole list for one empty `url`.
    ...(url !== undefined && url !== "" && { url }),
    host,
    port,
    ...(weight !== undefined && { weight }),
    ...(zone !== undefined && { zone }),
    ...(priority !== undefined && { priority }),
    ...(Object.keys(metadata).length > 0 && { metadata }),
  };
}
