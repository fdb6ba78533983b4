import { createClient } from "node-zookeeper-client";
import { type ConnectZooKeeper, createZooKeeperStore } from "../../src/zookeeper/index.ts";
import type { OpenedStore, ServerKind } from "./server.ts";
import { missingZooKeeper, startZooKeeper } from "@quorate/servers";

/** One server that enforces quotas, with ticks short enough for half-second sessions. */
export const ZOOKEEPER: ServerKind = {
  name: "ZooKeeper",
  missing: missingZooKeeper,
  minTtlMs: 1_000,
  open: openStore,
  start: () => startZooKeeper(["tickTime=200", "enforceQuota=true"]),
};

async function openStore(port: number, requestTimeoutMs = 5_000): Promise<OpenedStore> {
  const store = createZooKeeperStore(connectZooKeeper(port), { requestTimeoutMs });
  return { store, close: () => store.close() };
}

export function connectZooKeeper(port: number): ConnectZooKeeper {
  return (sessionTimeout) => createClient(`127.0.0.1:${port}`, { sessionTimeout, spinDelay: 50 });
}
