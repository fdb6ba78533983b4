import type { AdministeredNodes } from "@quorate/cluster/administration";
import type { ConnectedNodes } from "@quorate/cluster/nodes";
import type { KvClient } from "@quorate/kv";
import { featureRules, FEATURES } from "@quorate/food-ordering/internal";
import { MemoryKv } from "./memory-kv.ts";

/** A gateway's view of an idle cluster's nodes, with the configuration in memory. */
export function memoryNodes(
  stores: ReadonlyMap<string, MemoryKv>,
): AdministeredNodes & Pick<ConnectedNodes, "stores"> {
  const shards = [...stores.keys()];
  const rules = featureRules(FEATURES, shards, ["n1"]);
  let settings = rules.founded;
  const config = {
    get: async () => settings,
    set: async (name: string, value: string) => (settings = rules.set(settings, name, value)),
  };
  const log = { leader: "n1", term: 3, commitIndex: 9 };
  const state = { appliedIndex: 9, hash: "", keys: 5, revision: 9, orders: 2 };
  const seen = shards.map((name) => ({ ...log, name, state }));
  return {
    stores: stores as unknown as ReadonlyMap<string, KvClient>,
    coordination: new MemoryKv() as unknown as KvClient,
    config,
    status: (async () => ({
      ...log,
      shards: seen,
      nodes: [],
    })) as unknown as ConnectedNodes["status"],
    processes: { processes: [], disks: async () => [] },
    members: {
      repair: async (nodeId) => ({ nodeId, setAside: [], admitted: [] }),
      stop: async () => {},
    },
    change: async () => ({ nodeIds: ["n1"], tolerates: 0, steps: [] }),
  };
}
