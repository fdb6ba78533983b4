import type { Work } from "@quorate/bench";
import { OrderCluster } from "../raft/order-cluster.ts";

const ORDERS = 10_000;

/** All three nodes put orders into a Map, so two thirds of the calls pass through a follower. */
export default async function start(directory: string, callers: number): Promise<Work> {
  const cluster = await OrderCluster.start(directory, ORDERS);
  const load = { operation: "action", callers, orders: ORDERS } as const;
  return (operations) => cluster.runOnAll(load, operations);
}
