import { leaveRoomForBuffers } from "@quorate/runtime/heap";
import {
  createTcpTransport,
  type TcpAddress,
  type TcpTransport,
  type TlsOptions,
} from "@quorate/transport/tcp";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { isLoopback, serveKafka } from "../kafka/serve-kafka.ts";
import { createMessageQueue } from "../message-queue.ts";

/** How a process reaches the nodes. */
export interface NetworkFlags {
  readonly nodes: Readonly<Record<string, TcpAddress>>;
  readonly name?: string;
  readonly ca?: string;
  readonly cert?: string;
  readonly key?: string;
}

export interface ServeFlags extends NetworkFlags {
  readonly data: string;
  readonly port: number;
  readonly host: string;
  readonly advertise?: TcpAddress;
  readonly users?: string;
  readonly insecure?: true;
  readonly partitions: number;
}

/** Without a name, it takes one that nobody has. */
export async function startTransport(flags: NetworkFlags): Promise<TcpTransport> {
  const { nodes: peers, name: nodeId = randomUUID() } = flags;
  const [listen, tls] = [peers[nodeId], tlsOf(flags)];
  const transport = createTcpTransport({
    nodeId,
    clusterId: "quorate-queue",
    peers,
    ...(listen && { listen }),
    ...(tls && { tls }),
  });
  await transport.start();
  return transport;
}

/** Runs a node until the signal aborts, or its disk fails. */
export async function serve(flags: ServeFlags, signal: AbortSignal): Promise<void> {
  const { nodes, data: directory, port, host, advertise, insecure = false, partitions } = flags;
  const voters = Object.keys(nodes);
  const { name = voters.length === 1 ? voters[0]! : "" } = flags;
  const [own, tls] = [nodes[name], tlsOf(flags)];
  if (!own) throw new Error(`say by --name which node this is: ${voters.join(", ")}`);
  if (!isLoopback(own.host) && !tls && !insecure)
    throw new Error(`to listen on ${own.host} it needs --ca, --cert and --key, or --insecure`);
  const users = flags.users === undefined ? undefined : usersIn(flags.users);

  leaveRoomForBuffers();
  const transport = await startTransport({ ...flags, name });
  try {
    await using queue = await createMessageQueue({ directory, voters }, { transport });
    const { address } = await serveKafka(queue, {
      port,
      host,
      insecure,
      topicDefaults: { partitions },
      onRefusal: ({ message }) => console.error(JSON.stringify(message).slice(1, -1)),
      ...(advertise && { advertise }),
      ...(users && { users }),
      ...(tls && { tls: { cert: Buffer.from(tls.cert), key: Buffer.from(tls.key) } }),
    });
    console.log(`Kafka's clients connect to ${address}; messages are kept in ${directory}`);
    if (voters.length > 1)
      queue.raft.onLeader((leader) => console.log(`${leader ?? "nobody"} leads`));
    const failed = new Promise((_, reject) => queue.onFailure(reject));
    await Promise.race([failed, signal.aborted || once(signal, "abort")]);
    // Else the others wait for an election.
    if (voters.length > 1 && queue.raft.status().role === "leader")
      await queue.raft.transferLeadership().catch(() => {});
  } finally {
    await transport.stop();
  }
}

function tlsOf({ ca, cert, key }: NetworkFlags): TlsOptions | undefined {
  if (!ca && !cert && !key) return undefined;
  if (!ca || !cert || !key) throw new Error("--ca, --cert and --key go together");
  return { ca: readFileSync(ca), cert: readFileSync(cert), key: readFileSync(key) };
}

/** Its errors do not repeat what the file has. */
function usersIn(path: string): Record<string, string> {
  const lines = new TextDecoder().decode(readFileSync(path)).split(/\r?\n/);
  const entries = lines.flatMap((line, at) => {
    const [, name, password] = /^([^:\0]+):(.+)$/.exec(line) ?? [];
    if (name) return [[name, password!] as const];
    if (line.trim() === "") return [];
    throw new Error(`line ${at + 1} of ${path} is not NAME:PASSWORD in UTF-8`);
  });
  return Object.fromEntries(entries);
}
