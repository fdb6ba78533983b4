import { printError } from "@quorate/runtime/command-line/internal";
import { ReplicationError } from "@quorate/replication";
import {
  type MemberFlags,
  memberOptionsOf,
  serveProbes,
  tlsOf,
} from "@quorate/replication/member/internal";
import { CleanupStack } from "@quorate/runtime/internal";
import { leaveRoomForBuffers } from "@quorate/runtime/heap";
import type { TcpAddress } from "@quorate/transport/tcp";
import { isLoopback } from "@quorate/transport/tcp/internal";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { serveKafka } from "../kafka/serve-kafka.ts";
import { createMessageQueue, type MessageQueue } from "../message-queue.ts";
import { type NetworkFlags, startTransport } from "./network.ts";

const PROBLEM_CHECK_MS = 1_000;
/** The flags that only a node with an address accepts. */
const ADDRESS_FLAGS = {
  advertiseNode: "--advertise-node",
  peers: "--peers",
  join: "--join",
  learner: "--learner",
  joinTimeoutMs: "--join-timeout-ms",
  probes: "--probes",
} as const;

export interface ServeFlags extends NetworkFlags, MemberFlags<TcpAddress> {
  readonly data: string;
  readonly port: number;
  readonly host: string;
  readonly advertise?: TcpAddress;
  readonly users?: string;
  readonly insecure?: true;
  readonly partitions: number;
}

/** Runs a node until the signal aborts, its disk fails or it is removed. */
export async function serve(flags: ServeFlags, signal: AbortSignal): Promise<void> {
  const cleanup = new CleanupStack();
  try {
    await run(flags, signal, cleanup);
  } catch (error) {
    const advice =
      !flags.listen && error instanceof ReplicationError && describeNamed(error, flags);
    throw advice ? new Error(advice, { cause: error }) : error;
  } finally {
    await cleanup.run();
  }
}

async function run(flags: ServeFlags, signal: AbortSignal, cleanup: CleanupStack): Promise<void> {
  const { data: directory, listen, port, host, insecure = false, partitions } = flags;
  const tls = tlsOf(flags);
  const users = flags.users === undefined ? undefined : readUsers(flags.users);
  const nodeHost = ["0.0.0.0", "::"].includes(host) && (flags.advertiseNode ?? listen)?.host;
  const advertise = flags.advertise ?? (nodeHost && { host: nodeHost });

  leaveRoomForBuffers();
  const queue = await (listen
    ? startAtAddress(listen, flags, cleanup)
    : startNamed(flags, cleanup));
  const { address } = await serveKafka(queue, {
    port,
    host,
    insecure,
    topicDefaults: { partitions },
    onClientError: ({ message }) => printError(message),
    ...(advertise && { advertise }),
    ...(users && { users }),
    ...(tls && { tls: { cert: Buffer.from(tls.cert), key: Buffer.from(tls.key) } }),
  });
  console.log(`Kafka's clients connect to ${address}; messages are stored in ${directory}`);
  const hasPeers = (): boolean => queue.raft.status().voters.length > 1;
  queue.raft.onLeader((leader) => {
    if (hasPeers()) console.log(leader ? `${leader} is leader` : "no leader");
  });
  const failed = new Promise((_, reject) => queue.onFailure(reject));
  const reporting = reportProblems(queue);
  await Promise.race([failed, signal.aborted || once(signal, "abort")]).finally(() =>
    clearInterval(reporting),
  );
  // Without a transfer, the other nodes would wait for an election timeout.
  if (hasPeers() && queue.raft.status().role === "leader")
    await queue.raft.transferLeadership().catch(() => {});
}

async function startAtAddress(
  listen: TcpAddress,
  flags: ServeFlags,
  cleanup: CleanupStack,
): Promise<MessageQueue> {
  const { data: directory, clusterName } = flags;
  requireSafe(listen, flags);
  const node = await createMessageQueue({
    ...memberOptionsOf(flags),
    directory,
    listen,
    clusterName,
    tls: tlsOf(flags),
  });
  cleanup.add(() => node.close());
  console.log(`Nodes and Quorate's clients connect to ${node.address}`);
  if (flags.probes) cleanup.add(await serveProbes(node, flags.probes));
  return node;
}

async function startNamed(flags: ServeFlags, cleanup: CleanupStack): Promise<MessageQueue> {
  const { nodes, data: directory } = flags;
  for (const [key, flag] of Object.entries(ADDRESS_FLAGS))
    if (key in flags) throw new Error(`${flag} requires --listen, the address of this node`);
  if (Array.isArray(nodes))
    throw new Error("set --listen to the address of this node, and --peers to those of all nodes");
  const voters = Object.keys(nodes);
  const name = flags.name ?? (voters.length === 1 ? voters[0] : undefined);
  const own = name !== undefined && voters.includes(name) ? nodes[name] : undefined;
  if (name === undefined || !own)
    throw new Error(`set --name to this node's name in --nodes: ${voters.join(", ")}`);
  requireSafe(own, flags);
  const transport = await startTransport({ ...flags, nodes, name });
  cleanup.add(() => transport.stop());
  const start = !flags.waitForAllPeers && { bootstrap: true };
  const queue = await createMessageQueue({ directory, voters, ...start }, { transport });
  cleanup.add(() => queue.close());
  return queue;
}

function requireSafe({ host }: TcpAddress, flags: ServeFlags): void {
  if (!isLoopback(host) && !tlsOf(flags) && !flags.insecure)
    throw new Error(`listening on ${host} requires --ca, --cert and --key, or --insecure`);
}

/** Raft's own advice is for programs that can change the voters, which named nodes here cannot. */
function describeNamed(
  { code, message }: ReplicationError,
  { data }: ServeFlags,
): string | undefined {
  const move =
    "stop the clients, run `quorate-queue backup FILE` against a majority, start new nodes with " +
    "--listen, --peers and empty directories, and run `quorate-queue restore FILE` against them";
  if (code === "wrong-directory" && message.includes("a cluster of the voters"))
    return `${data} was created with other names. Start it with its original --nodes. To grow the queue, ${move}`;
  if (code !== "data-lost") return undefined;
  return (
    `${data} no longer has the data that this node voted with. Mount its original disk. If that ` +
    `is lost, move the queue to nodes that replace a lost disk by themselves: ${move}`
  );
}

/** Prints the node's problems, such as a full disk, once they have lasted for two checks. */
function reportProblems(queue: MessageQueue): NodeJS.Timeout {
  let previous = "";
  let reported = "";
  return setInterval(() => {
    const current = queue.explain().join("; ");
    if (current === previous && current !== reported) {
      printError(current || "the node is healthy again");
      reported = current;
    }
    previous = current;
  }, PROBLEM_CHECK_MS);
}

/** Parses the file of `--users`. Errors never quote the file, because it holds passwords. */
function readUsers(path: string): Record<string, string> {
  const lines = new TextDecoder().decode(readFileSync(path)).split(/\r?\n/);
  const entries = lines.flatMap((line, at) => {
    const [, name, password] = /^([^:\0]+):(.+)$/.exec(line) ?? [];
    if (name && password) return [[name, password] as const];
    if (line.trim() === "") return [];
    throw new Error(`line ${at + 1} of ${path} is not NAME:PASSWORD in UTF-8`);
  });
  if (entries.length === 0) throw new Error(`${path} has no users, so no client could connect`);
  return Object.fromEntries(entries);
}
