/** One node of `OrderCluster`. */
import { replicate } from "@quorate/raft";
import type { NodeReply, NodeRequest } from "./order-cluster.ts";
import { listenFor, orderWork, shop } from "./order-work.ts";

const [directory = "", listen, ...peers] = process.argv.slice(2);
process.once("disconnect", () => process.exit());
const node = await replicate({ ...shop, directory, listen, peers, serveClients: true });
await node.ready({ timeoutMs: 60_000 });
const caller = {
  actions: node.actions,
  queries: { find: (id: string) => node.read((state) => state.orders.get(id)) },
  onChange: (listener: () => void) => node.onChange(listener, { eachAction: true }),
};

async function serve({ load, operations, isForAll }: NodeRequest): Promise<void> {
  const { isLeader } = node.status();
  if (load && (isLeader || isForAll)) {
    const stopListening = listenFor(caller, load);
    await orderWork(caller, load)(operations);
    stopListening();
  }
  // A follower's CPU time must include all actions so far.
  await node.read(() => {});
  const { user, system } = process.cpuUsage();
  process.send!({ isLeader, cpuMicroseconds: user + system } satisfies NodeReply);
}

process.on("message", (request: NodeRequest) => void serve(request));
process.send!("ready");
