// Ensembles of three processes, with a client on each. Both servers sync their logs by default.
import {
  freePort,
  modeOf,
  type StartedServer,
  startServer,
  startZooKeeper,
} from "@quorate/servers";
import { once } from "node:events";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { type Client, createClient } from "node-zookeeper-client";

const COMMAND = fileURLToPath(new URL("../bin/quorate-keeper.js", import.meta.url));
const IDS = [1, 2, 3];
/** The timing of ZooKeeper's sample configuration. */
const ZOOKEEPER_TIMING = ["tickTime=2000", "initLimit=10", "syncLimit=5"];
/** Enough heap for a million znodes. These replace the tests' options, which restrict the JIT. */
const JVM_OPTIONS = ["-Xmx1g"];
const SESSION_TIMEOUT_MS = 40_000;

/** Picks the ports between the nodes, and returns a function that starts one node. */
export type Product = () => Promise<(id: number, directory: string) => Promise<StartedServer>>;

export const keeper: Product = async () => {
  const peers: string[] = [];
  for (const _ of IDS) peers.push(`127.0.0.1:${await freePort()}`);
  return (id, directory) =>
    startServer("keeper", (_, port) => {
      const flags = { data: directory, port, listen: peers[id - 1], peers: peers.join(",") };
      const args = Object.entries(flags).map(([name, value]) => `--${name}=${value}`);
      return {
        command: [process.execPath, COMMAND, "serve", ...args],
        ready: { answers: async () => (await modeOf(port)) !== undefined },
      };
    });
};

export const zooKeeper: Product = async () => {
  const settings = [...ZOOKEEPER_TIMING];
  for (const id of IDS)
    settings.push(`server.${id}=127.0.0.1:${await freePort()}:${await freePort()}`);
  return (id, directory) =>
    startZooKeeper([...settings, `dataLogDir=${directory}`], { id, jvmOptions: JVM_OPTIONS });
};

export interface Ensemble extends AsyncDisposable {
  /** One per node, so that a result does not depend on which node is the leader. */
  readonly clients: readonly Client[];
  /** Time from launching the processes until all served clients and a write was committed. */
  readonly startMs: number;
  /** The resident memory of each node. Needs Linux. */
  residentBytes(): Promise<number[]>;
}

export async function startEnsemble(product: Product, parent: string): Promise<Ensemble> {
  const startNode = await product();
  const directory = await mkdtemp(join(parent, "ensemble-"));
  const startedAtMs = performance.now();
  const starts = await Promise.allSettled(IDS.map((id) => startNode(id, join(directory, `${id}`))));
  const servers = starts.flatMap((start) => (start.status === "fulfilled" ? [start.value] : []));
  const clients: Client[] = [];
  const stop = async (): Promise<void> => {
    for (const client of clients) client.close();
    for (const server of servers) await server.stop();
    await rm(directory, { recursive: true });
  };
  try {
    for (const start of starts) if (start.status === "rejected") throw start.reason;
    await Promise.all(servers.map(async ({ port }) => clients.push(await connect(port))));
    await promisify<string, string>(clients[0]!.create.bind(clients[0]))("/first");
  } catch (error) {
    await stop();
    throw error;
  }
  return {
    clients,
    startMs: performance.now() - startedAtMs,
    residentBytes: () => Promise.all(servers.map(({ process }) => residentBytesOf(process.pid!))),
    [Symbol.asyncDispose]: stop,
  };
}

async function connect(port: number): Promise<Client> {
  const client = createClient(`127.0.0.1:${port}`, {
    sessionTimeout: SESSION_TIMEOUT_MS,
    spinDelay: 20,
  });
  client.connect();
  await once(client, "connected", { signal: AbortSignal.timeout(SESSION_TIMEOUT_MS) });
  return client;
}

async function residentBytesOf(pid: number): Promise<number> {
  const status = await readFile(`/proc/${pid}/status`, "utf8");
  return 1_024 * Number(/^VmRSS:\s+(\d+) kB$/m.exec(status)?.[1]);
}
