import assert from "node:assert/strict";
import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { freePort } from "@quorate/servers";
import { countDuring, startGateway, startService } from "./equal-peer.ts";
import type { NodeReport } from "./replicated-node.ts";

const NODES = 3;

/**
 * Same as `withEqualPeer`, but the service runs in three nodes of `replicate()`.
 *
 * @param upstream The nodes to which nginx sends requests.
 */
export async function withReplicatedOrders<R>(
  directory: string,
  upstream: "all nodes" | "the leader",
  orders: number,
  load: (url: string) => Promise<R>,
): Promise<R> {
  await using stack = new AsyncDisposableStack();
  const peers: string[] = [];
  while (peers.length < NODES) peers.push(`127.0.0.1:${await freePort()}`);
  const nodes = await Promise.all(
    peers.map((listen, at) =>
      startService(stack, "replicated-node.ts", [join(directory, `${at}`), listen, ...peers]),
    ),
  );
  const reports = await Promise.all(nodes.map(({ child }) => reportOf(child)));
  const leader = nodes[reports.findIndex(({ isLeader }) => isLeader)];
  assert(leader, "the nodes must have a leader");
  const ports = (upstream === "all nodes" ? nodes : [leader]).map(({ port }) => port);

  const loading = load(await startGateway(stack, ports));
  await countDuring(loading, () => reportOf(leader.child));
  const result = await loading;
  const counted = (await reportOf(leader.child)).orders;
  assert.equal(counted, orders, "the live counts must include each order once");
  return result;
}

async function reportOf(child: ChildProcess): Promise<NodeReport> {
  child.send("report");
  return ((await once(child, "message")) as [NodeReport])[0];
}
