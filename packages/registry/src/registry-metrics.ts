import { describeMetrics, type MetricTable } from "@quorate/runtime/metrics/internal";
import type { Registration, RegistrationState } from "./registration/registration.ts";

/** The registrations and watches of one registry object. */
export interface RegistryMetrics {
  /** Registrations in this state, as are the next two. */
  readonly registered: number;
  readonly registering: number;
  readonly withdrawn: number;
  /** Leases that were lost and then replaced, to register the instance again. */
  readonly replacedLeases: number;
  /** Watches that are being read. */
  readonly watches: number;
  /** Watches that cannot reach the store. */
  readonly staleWatches: number;
}

const METRICS: MetricTable<RegistryMetrics> = {
  registered: ["gauge", "Instances of this process that are in the store."],
  registering: ["gauge", "Instances of this process that are not known to be in the store."],
  withdrawn: ["gauge", "Instances of this process that were critical for too long."],
  replacedLeases: ["counter", "Leases of registrations that were lost and replaced."],
  watches: ["gauge", "Watches that are being read."],
  staleWatches: ["gauge", "Watches that cannot reach the store."],
};

/** Registrations and watches add themselves here for as long as they run. */
export class RegistryMeter {
  readonly registrations: Set<Registration> = new Set();
  readonly watches: Set<{ readonly isStale: boolean }> = new Set();
  replacedLeases = 0;

  metrics(): RegistryMetrics {
    const count = (wanted: RegistrationState): number =>
      [...this.registrations].filter(({ state }) => state === wanted).length;
    const metrics = {
      registered: count("registered"),
      registering: count("registering"),
      withdrawn: count("withdrawn"),
      replacedLeases: this.replacedLeases,
      watches: this.watches.size,
      staleWatches: [...this.watches].filter(({ isStale }) => isStale).length,
    };
    return describeMetrics(metrics, (writer) => writer.table("quorate_registry", METRICS, metrics));
  }
}
