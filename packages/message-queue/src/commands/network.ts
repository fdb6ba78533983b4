// How the command reaches a queue: by addresses, or by the names and addresses of named nodes.
import { tlsOf } from "@quorate/replication/member/internal";
import type { CleanupStack } from "@quorate/runtime/internal";
import { createTcpTransport, type TcpAddress, type TcpTransport } from "@quorate/transport/tcp";
import { randomUUID } from "node:crypto";
import { connectMessageQueue } from "../client/connect.ts";
import type { QueueClient } from "../client/queue-client.ts";

export type NamedNodes = Record<string, TcpAddress>;

/** The global flags, which specify how a process connects to the nodes. */
export interface NetworkFlags {
  readonly nodes: NamedNodes | TcpAddress[];
  readonly name?: string;
  readonly clusterName?: string;
  readonly ca?: string;
  readonly cert?: string;
  readonly key?: string;
}

/** Timeout for one call. It is longer than an election. */
const TIMEOUT_MS = 5_000;

/** Returns a client, which `cleanup` closes. */
export async function connect(flags: NetworkFlags, cleanup: CleanupStack): Promise<QueueClient> {
  const { nodes, clusterName } = flags;
  let queue: QueueClient;
  if (Array.isArray(nodes)) {
    queue = connectMessageQueue({ nodes, clusterName, tls: tlsOf(flags), timeoutMs: TIMEOUT_MS });
  } else {
    const transport = await startTransport({ ...flags, nodes });
    cleanup.add(() => transport.stop());
    queue = connectMessageQueue(
      { nodes: Object.keys(nodes), timeoutMs: TIMEOUT_MS },
      { transport },
    );
  }
  cleanup.add(() => queue.close());
  return queue;
}

/** Starts a transport for named nodes. Without `--name`, it uses a random name and does not listen. */
export async function startTransport(
  flags: NetworkFlags & { readonly nodes: NamedNodes },
): Promise<TcpTransport> {
  const { nodes: peers, name: nodeId = randomUUID() } = flags;
  const listen = peers[nodeId];
  const tls = tlsOf(flags);
  const transport = createTcpTransport({
    nodeId,
    clusterId: flags.clusterName ?? "quorate-queue",
    peers,
    ...(listen && { listen }),
    ...(tls && { tls }),
  });
  await transport.start();
  return transport;
}
