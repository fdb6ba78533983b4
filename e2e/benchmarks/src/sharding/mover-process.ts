import { createKvClient } from "@quorate/kv";
import { createTcpTransport } from "@quorate/transport/tcp";
import type { NodeArguments } from "../cluster/process-cluster.ts";
import { createShardAdmin, type GroupKv } from "@quorate/sharding";
import { key } from "./workload.ts";

/**
 * The mover process. Its argument lists the nodes of each group. For each message, it moves all
 * keys to the named group and replies with the outcome.
 */
const nodes = JSON.parse(process.argv[2]!) as Record<string, NodeArguments["peers"]>;
const groups: Record<string, GroupKv> = {};
for (const [name, peers] of Object.entries(nodes)) {
  const transport = createTcpTransport({ nodeId: "mover", clusterId: "bench", peers });
  await transport.start();
  groups[name] = createKvClient({ nodes: Object.keys(peers) }, { transport });
}
const admin = createShardAdmin({ groups });
process.on("message", (to: string) => {
  void admin
    .move(key(0), { to })
    .catch((error: unknown) => ({ kind: String(error) }))
    .then((outcome) => process.send!(outcome));
});
process.on("disconnect", () => process.exit(0));
