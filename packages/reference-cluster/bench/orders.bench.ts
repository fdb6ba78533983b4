import {
  type Bench,
  type Case,
  defineBench,
  measured,
  reportMissingPeer,
  type Sample,
} from "@quorate/bench";
import { systemClock } from "@quorate/runtime";
import {
  freePort,
  hasProgram,
  noPostgres,
  type StartedServer,
  startEtcdCluster,
  startPostgres,
  startStandbyOf,
} from "@quorate/servers";
import { fork } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { join } from "node:path";
import { Client } from "pg";
import { LatencyRecorder } from "@quorate/cluster/metrics/internal";
import { generateOrders, HttpCaller } from "@quorate/food-ordering/load/internal";
import { Child } from "@quorate/test-kit/built-command";

/** Runs the built packages, as users do. */
const COMMAND = join(import.meta.dirname, "../bin/quorate.js");
const CALLERS = 64;
const WARM_MS = 20_000;
const MEASURED_MS = 15_000;
const POSTGRES = "PostgreSQL, synchronous standby";
const NODES = 3;
/** The goals, as multiples of PostgreSQL's rate. */
const GOAL_RATIOS = { throughGateway: 1.25, insideNodes: 2 };

/**
 * 64 callers place orders over HTTP, durable on a majority of three nodes, all on one machine. The
 * upper bound is a bare `node:http` server that stores nothing, with the same callers.
 *
 * The cluster runs one order service (`--services 1`), as each peer does. In the second case,
 * there is no gateway or service: each node has the HTTP handler and a third of the callers.
 */
const bench: Bench = defineBench(async (options) => {
  const warmMs = options.quick ? 0 : WARM_MS;
  const measuredMs = options.quick ? 200 : MEASURED_MS;

  const ours = async (...flags: string[]): Promise<Sample> => {
    const data = await mkdtemp(join(options.dataDirectory, "orders-"));
    const up = [COMMAND, "up", "--no-workload", "--services", "1", "--port", "0", "--data", data];
    const cluster = new Child([...up, ...flags]);
    try {
      return await load([await cluster.url()], warmMs, measuredMs);
    } finally {
      await cluster.interrupt();
      await rm(data, { recursive: true, force: true });
    }
  };

  /** Loads one process of `program` for each list of arguments. */
  const loadProcesses = async (
    program: string,
    argumentLists: readonly string[][],
  ): Promise<Sample> => {
    const children = argumentLists.map((args) => fork(join(import.meta.dirname, program), args));
    const exits = children.map((child) => once(child, "exit"));
    try {
      const ports = await Promise.all(children.map((child) => once(child, "message")));
      return await load(
        ports.map(([port]) => `http://127.0.0.1:${port}`),
        warmMs,
        measuredMs,
      );
    } finally {
      for (const child of children) if (child.connected) child.disconnect();
      await Promise.all(exits);
    }
  };

  const insideNodes = async (): Promise<Sample> => {
    const data = await mkdtemp(join(options.dataDirectory, "orders-"));
    const peers: string[] = [];
    while (peers.length < NODES) peers.push(`127.0.0.1:${await freePort()}`);
    try {
      const argumentLists = peers.map((listen, at) => [join(data, `${at}`), listen, ...peers]);
      return await loadProcesses("order-node.ts", argumentLists);
    } finally {
      await rm(data, { recursive: true, force: true });
    }
  };

  const peer = (kind: string, port = 0): Promise<Sample> =>
    loadProcesses("order-peers.ts", [[kind, `${port}`]]);

  const postgres = async (): Promise<Sample> => {
    const primary = await startPostgres();
    const servers = [primary];
    try {
      servers.push(await startStandbyOf(primary.port));
      const client = new Client({ host: "127.0.0.1", port: primary.port, user: "postgres" });
      await client.connect();
      await client.query("ALTER SYSTEM SET synchronous_standby_names = '*'");
      await client.query("SELECT pg_reload_conf()");
      await client.end();
      return await peer("postgres", primary.port);
    } finally {
      await stopAll(servers);
    }
  };

  const etcd = async (): Promise<Sample> => {
    const servers = await startEtcdCluster();
    try {
      return await peer("etcd", servers[0]!.port);
    } finally {
      await stopAll(servers);
    }
  };

  if (noPostgres) reportMissingPeer("PostgreSQL", noPostgres);
  const hasEtcd = hasProgram("etcd");
  if (!hasEtcd) reportMissingPeer("etcd", "not installed (apt-get install etcd-server)");
  const peers: Record<string, () => Promise<Sample>> = {
    "Quorate with one shard": () => ours("--shards", "1"),
    ...(!noPostgres && { [POSTGRES]: postgres }),
    ...(hasEtcd && { "etcd, three members": etcd }),
  };
  return [
    await measured<string>(options, {
      case: `orders over HTTP, ${CALLERS} callers`,
      unit: "orders/s",
      ours,
      peers,
      limit: async () => (await peer("nothing")).value,
      ...(!noPostgres && { goal: timesPostgres(GOAL_RATIOS.throughGateway) }),
    }),
    await measured<string>(options, {
      case: `orders with the HTTP handler inside the nodes, ${CALLERS} callers`,
      unit: "orders/s",
      ours: insideNodes,
      ...(!noPostgres && {
        peers: { [POSTGRES]: postgres },
        goal: timesPostgres(GOAL_RATIOS.insideNodes),
      }),
    }),
  ];
});
export default bench;

function timesPostgres(ratio: number): NonNullable<Case<string>["goal"]> {
  return ({ ours, peers }) => {
    const goal = ratio * peers[POSTGRES]!;
    return { goal, met: ours >= goal };
  };
}

/** Each caller places its next order when the previous one has a response. */
async function load(urls: readonly string[], warmMs: number, measuredMs: number): Promise<Sample> {
  const clients = urls.map((url) => new HttpCaller(url, CALLERS, systemClock));
  const requests = generateOrders("bench");
  const latencies = new LatencyRecorder();
  const placeFor = async (ms: number): Promise<void> => {
    const endMs = performance.now() + ms;
    const place = async (client: HttpCaller): Promise<void> => {
      while (performance.now() < endMs) {
        const { outcome, sentAtMs, endedAtMs } = await client.place(requests.next().value);
        if (outcome.kind !== "acknowledged") throw new Error(`${outcome.kind}: ${outcome.reason}`);
        latencies.record(endedAtMs - sentAtMs);
      }
    };
    await Promise.all(
      Array.from({ length: CALLERS }, (_, at) => place(clients[at % clients.length]!)),
    );
  };
  try {
    await placeFor(warmMs);
    latencies.reset();
    const beganMs = performance.now();
    await placeFor(measuredMs);
    const seconds = (performance.now() - beganMs) / 1_000;
    return { value: latencies.count / seconds, p50Ms: latencies.p50Ms, p99Ms: latencies.p99Ms };
  } finally {
    await Promise.all(clients.map((client) => client[Symbol.asyncDispose]()));
  }
}

async function stopAll(servers: readonly StartedServer[]): Promise<void> {
  for (const server of servers.toReversed()) await server.stop();
}
