import type { ClusterDirectory } from "@quorate/cluster/nodes";
import type { Locator } from "@quorate/consistent-hashing";
import type { ClusterOptions } from "../src/cluster.ts";
import { loadRing } from "../src/routing.ts";
import type { OrderSettings } from "../src/settings.ts";
import { TOPOLOGY } from "../src/topology.ts";

type Requested = Pick<ClusterOptions, "shards" | "consensus"> & { nodes?: number | undefined };

/** Opens or creates a data directory as `startCluster` does, without starting a process. */
export async function openOrderDirectory(
  directory: string,
  { nodes, ...settings }: Requested = {},
): Promise<{ readonly directory: ClusterDirectory<OrderSettings>; readonly ring: Locator }> {
  const opened = await TOPOLOGY.openDataDirectory({ directory, nodes, settings });
  return { directory: opened, ring: loadRing(opened.settings.ring) };
}
