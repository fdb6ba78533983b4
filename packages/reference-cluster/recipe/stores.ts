// The stores, and a check that the shards are those that the cluster was created with.
import { ClusterError, type SettingsDeclaration } from "quorate/cluster/app";
import { SHARDS } from "./routing.ts";

/** Add your own stores here, at any time. They are not on the ring, so no hotel moves. */
const UNSHARDED = ["stats"] as const;

export const STORES = [...SHARDS, ...UNSHARDED];
export type Store = (typeof STORES)[number];

export interface Settings {
  shards?: readonly string[];
}

/** With other shards, hotels would move away from their bookings, and rooms be booked twice. */
export function requireSameShards({ settings: { shards } }: { settings: Settings }) {
  if (shards?.toSorted().join() === SHARDS.toSorted().join()) return;
  const message = shards
    ? `the data has the shards ${shards.join()}, but SHARDS is ${SHARDS.join()}; ` +
      "change it back in routing.ts, and add new stores to UNSHARDED in stores.ts"
    : "the data records no shards; run it with the program that created it, or start with new data";
  throw new ClusterError("wrong-folder", message);
}

export const settings: SettingsDeclaration<Settings> = {
  create(_requested, backup) {
    if (!backup) return { shards: SHARDS };
    if (!backup.shards.includes("stats")) return {}; // The backup of another program.
    return { shards: backup.shards.filter((name) => !UNSHARDED.some((own) => own === name)) };
  },
  check: requireSameShards,
  checkBackup: (backup) => requireSameShards({ settings: settings.create({}, backup) }),
};
