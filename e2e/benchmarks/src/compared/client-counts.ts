import { closedLoop, type Work } from "@quorate/bench";
import { OrderCluster } from "../raft/order-cluster.ts";

/** A client in this process increments a counter. */
export default async function start(directory: string, callers: number): Promise<Work> {
  const { client } = await OrderCluster.start(directory, 1);
  return closedLoop(callers, () => client.actions.visit());
}
