import type { StartWork } from "@quorate/bench";
import { OrderCluster } from "../raft/order-cluster.ts";
import { listenFor, type OrderLoad, orderWork } from "../raft/order-work.ts";

const ORDERS = 10_000;

/** Starts three nodes. A client in this process generates the load. */
export function onClient(operation: OrderLoad["operation"]): StartWork {
  return async (directory, callers) => {
    const { client } = await OrderCluster.start(directory, ORDERS);
    const load = { operation, callers, orders: ORDERS };
    listenFor(client, load);
    return orderWork(client, load);
  };
}
