/**
 * The consensus algorithm of each store of a local cluster whose stores have separate logs. The
 * `node` option chooses them, and the data opens without it because of this record.
 */
import { readdir } from "node:fs/promises";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { systemFileSystem } from "@quorate/runtime";
import { replaceFile } from "@quorate/runtime/internal";
import type { ClusterDirectory } from "../nodes/cluster-directory.ts";
import { COORDINATION } from "../nodes/coordination.ts";
import { readText } from "../nodes/read-text.ts";
import type { NodeOptions } from "../nodes/start-node.ts";

/** The algorithm of each store by its name, including the coordination store. */
export type StoredLogs = Readonly<Record<string, "raft" | "paxos">>;
type Nodes = Pick<ClusterDirectory, "path" | "nodeIds">;

const FILE = "logs.json";

/**
 * Reads the record, and inspects the nodes' directories for stores that it lacks. Resolves with
 * undefined if the cluster is new, its stores share one log, or one has a storage of its own kind.
 */
export async function readStoredLogs(
  directory: Nodes,
  stores: Iterable<string>,
): Promise<StoredLogs | undefined> {
  const logs = { ...(await readRecord(directory)) };
  for (const store of [COORDINATION, ...stores]) {
    if (Object.hasOwn(logs, store)) continue;
    const entries = await entriesOf(directory, store);
    if (entries.length === 0) continue;
    if (!entries.includes("log")) return undefined;
    logs[store] = entries.includes("hard-state") ? "raft" : "paxos";
  }
  return COORDINATION in logs ? logs : undefined;
}

/**
 * Records the algorithms after a successful start. Later the directories can mislead, because Raft
 * creates `hard-state` before it rejects a log of Paxos.
 */
export async function recordLogs(directory: Nodes, stores: Iterable<string>): Promise<void> {
  const logs = await readStoredLogs(directory, stores);
  if (!logs || isDeepStrictEqual(logs, await readRecord(directory))) return;
  const text = `${JSON.stringify(logs, undefined, 2)}\n`;
  await replaceFile(systemFileSystem, join(directory.path, FILE), text);
}

/** Applies the stored algorithms to a node's options, unless these make their own choice. */
export async function withStoredLogs<C>(
  options: NodeOptions<C>,
  logs: StoredLogs | undefined,
): Promise<NodeOptions<C>> {
  if (!logs || options.replication || options.createLog) return options;
  const { createDefaultLog } = await import("../nodes/create-shard.ts");
  const byName = new Map(Object.entries(logs));
  return {
    ...options,
    // A store that is added later gets the algorithm of the coordination store.
    replication: byName.get(COORDINATION)!,
    createLog: (log) =>
      createDefaultLog({ ...log, replication: byName.get(log.name) ?? log.replication }),
  };
}

async function readRecord({ path }: Nodes): Promise<StoredLogs | undefined> {
  const text = await readText(systemFileSystem, join(path, FILE));
  return text === undefined ? undefined : (JSON.parse(text) as StoredLogs);
}

/** Lists a store's directory on all nodes. A node reports one that it cannot read. */
async function entriesOf({ path, nodeIds }: Nodes, store: string): Promise<string[]> {
  const lists = nodeIds.map((id) => readdir(join(path, id, store)).catch((): string[] => []));
  return (await Promise.all(lists)).flat();
}
