import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { createKvClient, type KvClient } from "@quorate/kv";
import { createTcpTransport, type TcpTransport } from "@quorate/transport/tcp";
import { createQuorateStore } from "../../src/quorate/index.ts";
import type { OpenedStore, ServerKind } from "./server.ts";
import { startServer } from "@quorate/servers";

const PROGRAM = fileURLToPath(new URL("quorate-node.ts", import.meta.url));
let clients = 0;

/** One node of `@quorate/kv`, with its log on disk. */
export const QUORATE: ServerKind = {
  name: "node of @quorate/kv",
  missing: undefined,
  minTtlMs: 1_000,
  hasExample: false,
  open: openStore,
  start: () =>
    startServer("locks", (directory, port) => ({
      command: [process.execPath, PROGRAM, String(port), join(directory, "data")],
      ready: { answers: () => isReady(port) },
    })),
};

interface Connected {
  readonly transport: TcpTransport;
  readonly client: KvClient;
}

export async function connectQuorate(port: number): Promise<Connected> {
  const peers = { n1: { host: "127.0.0.1", port } };
  const nodeId = `client-${process.pid}-${++clients}`;
  const transport = createTcpTransport({ nodeId, clusterId: "locks", peers });
  await transport.start();
  return { transport, client: createKvClient({ nodes: ["n1"] }, { transport }) };
}

async function openStore(port: number, requestTimeoutMs = 5_000): Promise<OpenedStore> {
  const { transport, client } = await connectQuorate(port);
  const store = createQuorateStore(client, { requestTimeoutMs });
  return {
    store,
    close: async () => {
      await store.close();
      await client.stop();
      await transport.stop();
    },
  };
}

async function isReady(port: number): Promise<boolean> {
  const { transport, client } = await connectQuorate(port);
  try {
    await client.get("ready", { timeoutMs: 1_000 });
    return true;
  } finally {
    await client.stop();
    await transport.stop();
  }
}
