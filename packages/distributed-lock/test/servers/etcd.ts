import { Etcd3 } from "etcd3";
import { createEtcdStore } from "../../src/etcd/index.ts";
import type { OpenedStore, ServerKind } from "./server.ts";
import { freePort, hasProgram, startEtcd } from "@quorate/servers";

/** One etcd node, with an election timeout short enough for one-second leases. */
export const ETCD: ServerKind = {
  name: "etcd",
  missing: hasProgram("etcd") ? undefined : "no etcd (apt-get install etcd-server)",
  minTtlMs: 1_000,
  open: openStore,
  start: async () => startEtcd([await freePort()], 0),
};

async function openStore(port: number, requestTimeoutMs = 5_000): Promise<OpenedStore> {
  const client = new Etcd3({ hosts: `http://127.0.0.1:${port}` });
  const store = createEtcdStore(client, { requestTimeoutMs });
  return {
    store,
    close: async () => {
      await store.close();
      client.close();
    },
  };
}
