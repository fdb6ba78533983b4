import type { ClusterFolder } from "@quorate/cluster/nodes";
import type { Locator } from "@quorate/consistent-hashing";
import type { ClusterOptions } from "../src/cluster.ts";
import { loadRing } from "../src/routing.ts";
import type { OrderSettings } from "../src/settings.ts";
import { TOPOLOGY } from "../src/topology.ts";

type Requested = Pick<ClusterOptions, "shards" | "consensus"> & { nodes?: number | undefined };

/** Opens or creates a data directory as `startCluster` does, without starting a process. */
export async function openOrderFolder(
  dataDirectory: string,
  { nodes, ...settings }: Requested = {},
): Promise<{ readonly folder: ClusterFolder<OrderSettings>; readonly ring: Locator }> {
  const folder = await TOPOLOGY.openDataDirectory({ dataDirectory, nodes, settings });
  return { folder, ring: loadRing(folder.settings.ring) };
}
