import { KvError } from "@quorate/kv";
import { type Clock, type Random, systemClock, systemRandom } from "@quorate/runtime";
import { CLOCK_AND_RANDOM, is, type OptionRules } from "@quorate/runtime/options/internal";
import {
  ENDPOINTS_RULES,
  type EndpointsOptions,
  WATCH_RULES,
  type WatchServiceOptions,
} from "./discovery/options.ts";
import { readInstances } from "./discovery/read-instances.ts";
import { type ServiceEndpoint, ServiceEndpoints } from "./discovery/service-endpoints.ts";
import { ServiceWatch } from "./discovery/service-watch.ts";
import type { RegistryWatch, ServiceSnapshot } from "./discovery/snapshot.ts";
import { type Instance, SERVICE, type ServiceInstance } from "./instance.ts";
import { LeasedRegistration } from "./registration/leased-registration.ts";
import { type RegisterOptions, registerSettings } from "./registration/options.ts";
import type { Registration } from "./registration/registration.ts";
import { RegistryError, validate } from "./registry-error.ts";
import { RegistryMeter, type RegistryMetrics } from "./registry-metrics.ts";
import type { RegistryStore } from "./registry-store.ts";

/** Options for `createRegistry`. */
export interface RegistryOptions {
  /**
   * Prefix of all the registry's keys. Must end with a slash. Registries are independent if neither
   * prefix starts with the other.
   *
   * @default "registry/"
   */
  readonly prefix?: string;
}

/** Dependencies of `createRegistry`. */
export interface RegistryDependencies {
  /** @default systemClock */
  readonly clock?: Clock;
  /**
   * Source of the jitter in retry delays and check intervals.
   *
   * @default systemRandom
   */
  readonly random?: Random;
}

/** Registers service instances and discovers them. */
export interface Registry {
  /**
   * Registers an instance and keeps it registered. Runs each health check once, then resolves when
   * the instance is in the store. It retries for as long as the store is unreachable, so pass a
   * signal to limit the wait.
   *
   * An existing instance with the same ID is replaced. Its process notices within its lease's TTL.
   *
   * @throws {RegistryError} `invalid-option`.
   * @throws {KvError} `stopped`, or the store's error if it can never accept the lease.
   * @throws The signal's reason, if it aborts first. The instance is then not registered.
   */
  register(instance: ServiceInstance, options?: RegisterOptions): Promise<Registration>;
  /**
   * Returns the instances of a service, sorted by ID. The read is linearizable. Invalid records are
   * skipped.
   *
   * @throws {RegistryError} `invalid-option`, `unavailable`, `stopped`.
   * @throws The signal's reason, if it aborts.
   */
  instances(
    service: string,
    options?: { readonly signal?: AbortSignal },
  ): Promise<readonly Instance[]>;
  /**
   * Returns the names of the services that have at least one instance.
   *
   * @throws The same errors as `instances`.
   */
  services(options?: { readonly signal?: AbortSignal }): Promise<readonly string[]>;
  /**
   * Yields a snapshot of a service's instances, and a new one after every change. A slow reader
   * skips to the latest snapshot. While the store is unreachable, the watch keeps retrying and
   * marks its snapshot as stale.
   *
   * @throws {RegistryError} `invalid-option`. The iteration throws `stopped`.
   */
  watch(service: string, options?: WatchServiceOptions): RegistryWatch<ServiceSnapshot>;
  /**
   * Same as `watch`, but yields lists of endpoints for `createLoadBalancer({ endpoints })`.
   *
   * @throws The same errors as `watch`.
   */
  endpoints(service: string, options?: EndpointsOptions): RegistryWatch<readonly ServiceEndpoint[]>;
  /** Returns the metrics of its registrations and watches. Does not contact the store. */
  metrics(): RegistryMetrics;
}

interface ReadOptions {
  readonly signal?: AbortSignal;
}

const STORE = is.object("a client of @quorate/kv", ["range", "transaction", "watch", "grantLease"]);

const RULES: OptionRules<RegistryOptions> = {
  prefix: {
    expected: "a string that ends with a slash",
    accepts: (value) => typeof value === "string" && value.endsWith("/"),
  },
};
const READ_RULES: OptionRules<ReadOptions> = { signal: is.abortSignal };

/**
 * Creates a registry that keeps its records in `store`. The registry itself holds no resources.
 * Stop each registration and watch before you stop the store's client.
 *
 * @throws {RegistryError} `invalid-option`.
 */
export function createRegistry(
  store: RegistryStore,
  options?: RegistryOptions,
  dependencies?: RegistryDependencies,
): Registry {
  validate.argument("store", store, STORE);
  const [{ prefix = "registry/" }, { clock = systemClock, random = systemRandom }] =
    validate.withDependencies("createRegistry", options, RULES, dependencies, CLOCK_AND_RANDOM);
  const context = { store, prefix, clock, random, meter: new RegistryMeter() };

  const read = async (keyPrefix: string, { signal }: ReadOptions): Promise<readonly Instance[]> => {
    try {
      return (await readInstances(store, prefix, keyPrefix, signal)).instances;
    } catch (cause) {
      if (!(cause instanceof KvError)) throw cause;
      const code = cause.code === "stopped" ? "stopped" : "unavailable";
      throw new RegistryError(code, `cannot read the store: ${cause.message}`, { cause });
    }
  };

  return {
    metrics: () => context.meter.metrics(),
    register: async (instance, given) => {
      const settings = registerSettings(given);
      const registration = new LeasedRegistration(instance, settings, context);
      await registration.start(settings.signal);
      return registration;
    },
    instances: async (service, given) => {
      validate.argument("service", service, SERVICE);
      return read(`${prefix}${service}/`, validate.options("instances", given, READ_RULES));
    },
    services: async (given) => {
      const instances = await read(prefix, validate.options("services", given, READ_RULES));
      return [...new Set(instances.map(({ service }) => service))];
    },
    watch: (service, given) => {
      validate.argument("service", service, SERVICE);
      return new ServiceWatch(service, validate.options("watch", given, WATCH_RULES), context);
    },
    endpoints: (service, given) => {
      validate.argument("service", service, SERVICE);
      const checked = validate.options("endpoints", given, ENDPOINTS_RULES);
      const watch = new ServiceWatch(service, checked, context);
      return new ServiceEndpoints(watch, checked.health ?? "warning");
    },
  };
}
