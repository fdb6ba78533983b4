import { readdirSync } from "node:fs";
import { RaftHost } from "@quorate/raft";
import { createTcpTransport } from "@quorate/transport/tcp";
import { Counter } from "../cluster/counter.ts";
import { serveLeaderLoad } from "../cluster/leader-load.ts";
import type { NodeArguments } from "../cluster/process-cluster.ts";

/** The leadership and resource usage of a process that hosts many groups. */
export interface Usage {
  /** Whether each group has a leader, as far as this process knows. */
  readonly haveLeaders: boolean;
  readonly groupsLed: number;
  readonly processorMs: number;
  readonly openFiles: number;
}

/*
 * One process of the benchmarked cluster, with a node of each group. Handles "bench/usage", and
 * generates the load of `loadLeaders`.
 */

const { nodeId, peers, directory, options } = JSON.parse(process.argv[2]!) as NodeArguments;
const listen = { port: peers[nodeId]!.port };
const transport = createTcpTransport({ nodeId, clusterId: "bench", listen, peers });
await transport.start();
const host = await RaftHost.open({ directory }, { transport });
const voters = Object.keys(peers);
const nodes = Array.from({ length: Number(options["groups"]) }, (_, at) =>
  host.createNode({ group: `group-${at}`, voters }, new Counter()),
);
const leaders = new Map<(typeof nodes)[number], string | undefined>();
let led: typeof nodes = [];
for (const node of nodes) {
  node.onLeader((leader) => {
    leaders.set(node, leader);
    led = nodes.filter((each) => leaders.get(each) === nodeId);
  });
}
await Promise.all(nodes.map((node) => node.start()));

serveLeaderLoad(transport, () => led);
transport.onRequest("bench/usage", () => {
  const { user, system } = process.cpuUsage();
  const usage: Usage = {
    haveLeaders: nodes.every((node) => leaders.get(node) !== undefined),
    groupsLed: led.length,
    processorMs: (user + system) / 1_000,
    openFiles: readdirSync("/proc/self/fd").length,
  };
  return new TextEncoder().encode(JSON.stringify(usage));
});
process.on("SIGTERM", () => void host.stop().then(() => process.exit(0)));
process.send?.("ready");
