import type { KvClient } from "@quorate/kv";
import type { BackoffOptions, Clock, Random } from "@quorate/runtime";
import type { RegistryMeter } from "./registry-metrics.ts";

/** The store operations that a registry uses. Any client of `@quorate/kv` provides them. */
export type RegistryStore = Pick<KvClient, "range" | "transaction" | "watch" | "grantLease">;

/** The store and dependencies that the registrations and watches of one registry share. */
export interface RegistryContext {
  readonly store: RegistryStore;
  readonly prefix: string;
  readonly clock: Clock;
  readonly random: Random;
  readonly meter: RegistryMeter;
}

/** Delays between retries while the store is unreachable. */
export const RETRY_BACKOFF: BackoffOptions = {
  minBackoffMs: 100,
  maxBackoffMs: 5_000,
  jitter: 0.5,
};
