import { isDeepStrictEqual } from "node:util";
import type { DiscoveredInstance } from "../core/service-view.ts";

/** The instances of a service at one revision of the store. */
export interface ServiceSnapshot {
  readonly service: string;
  /** The snapshot includes every change up to this revision. */
  readonly revision: number;
  /** Sorted by ID. Snapshots share unchanged instances, so do not modify them. */
  readonly instances: readonly DiscoveredInstance[];
  /** True while expired instances are retained because many expired together. */
  readonly isProtected: boolean;
  /** True while the store is unreachable. `instances` then holds the last known instances. */
  readonly isStale: boolean;
}

/** A stream of snapshots or endpoint lists. It starts when its first value is requested. */
export interface RegistryWatch<T> extends AsyncIterableIterator<T>, AsyncDisposable {
  /** Stops the watch, as leaving a `for await` loop does. The iteration finishes normally. */
  stop(): Promise<void>;
}

/** Compares two snapshots, ignoring their revisions. */
export function isSameSnapshot(a: ServiceSnapshot, b: ServiceSnapshot): boolean {
  return (
    a.isProtected === b.isProtected &&
    a.isStale === b.isStale &&
    isDeepStrictEqual(a.instances, b.instances)
  );
}
