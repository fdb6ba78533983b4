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
import { mkdtemp, mkdtempDisposable, rm } from "node:fs/promises";
import { join } from "node:path";
import { Client } from "pg";
import { createHistogram } from "node:perf_hooks";
import { generateOrders, HttpCaller } from "@quorate/food-ordering/load/internal";
import { Child } from "@quorate/test-kit/built-command";
import { withEqualPeer } from "./equal-peer.ts";
import { withReplicatedOrders } from "./replicated-orders.ts";

/** Runs the built packages, as users do. */
const COMMAND = join(import.meta.dirname, "../bin/quorate.js");
const CALLERS = 64;
/**
 * Numbers of orders instead of times, so that all systems store the same data, and a run includes
 * the same snapshots on any machine.
 */
const ORDERS = { warm: 40_000, measured: 160_000 };
const EQUAL_WORK_ORDERS = { warm: 20_000, measured: 80_000 };
const QUICK_ORDERS = { warm: 0, measured: 200 };
const POSTGRES = "PostgreSQL, synchronous standby";
const EQUAL_PEER = "nginx, Fastify and PostgreSQL, three copies";
const NODES = 3;
/** The goals, as multiples of the peers' rates. */
const GOAL_RATIOS = {
  throughGateway: { [POSTGRES]: 1.25 },
  insideNodes: { [POSTGRES]: 2 },
  equalWork: { [EQUAL_PEER]: 0.75 },
};

/**
 * 64 callers place orders over HTTP, durable on a majority of three nodes, all on one machine. The
 * upper bound is a bare `node:http` server that stores nothing, with the same callers.
 *
 * The cluster runs one order service (`--services 1`), as each peer does. In the second case, there
 * is no gateway or service: each node has the HTTP handler and a third of the callers. Only the
 * systems of the last case also have the cluster's validation, gateway, live counts and third copy.
 */
const bench: Bench = defineBench(async (options) => {
  const orders = options.quick ? QUICK_ORDERS : ORDERS;
  const equalOrders = options.quick ? QUICK_ORDERS : EQUAL_WORK_ORDERS;
  const equalCount = equalOrders.warm + equalOrders.measured;

  const platform = async (counts: typeof ORDERS, ...flags: string[]): Promise<Sample> => {
    const data = await mkdtemp(join(options.dataDirectory, "orders-"));
    const up = [COMMAND, "up", "--no-workload", "--services", "1", "--port", "0", "--data", data];
    const cluster = new Child([...up, ...flags]);
    try {
      return await load([await cluster.url()], counts);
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
        orders,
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

  const equalPeer = (): Promise<Sample> =>
    withEqualPeer(equalCount, (url) => load([url], equalOrders));

  const replicated = async (upstream: "all nodes" | "the leader"): Promise<Sample> => {
    await using data = await mkdtempDisposable(join(options.dataDirectory, "orders-"));
    return await withReplicatedOrders(data.path, upstream, equalCount, (url) =>
      load([url], equalOrders),
    );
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
  const hasNginx = hasProgram("nginx");
  if (!hasNginx) reportMissingPeer("nginx", "not installed (apt-get install nginx-light)");
  const hasEtcd = hasProgram("etcd");
  if (!hasEtcd) reportMissingPeer("etcd", "not installed (apt-get install etcd-server)");
  const peers: Record<string, () => Promise<Sample>> = {
    "Quorate with one shard": () => platform(orders, "--shards", "1"),
    ...(!noPostgres && { [POSTGRES]: postgres }),
    ...(hasEtcd && { "etcd, three members": etcd }),
  };
  const rows = [
    await measured<string>(options, {
      case: `orders over HTTP, ${CALLERS} callers`,
      unit: "orders/s",
      ours: () => platform(orders),
      peers,
      limit: async () => (await peer("nothing")).value,
      ...(!noPostgres && { goal: timesPeers(GOAL_RATIOS.throughGateway) }),
    }),
    await measured<string>(options, {
      case: `orders with the HTTP handler inside the nodes, ${CALLERS} callers`,
      unit: "orders/s",
      ours: insideNodes,
      ...(!noPostgres && {
        peers: { [POSTGRES]: postgres },
        goal: timesPeers(GOAL_RATIOS.insideNodes),
      }),
    }),
  ];
  if (!hasNginx) return rows;
  const equalWork = await measured<string>(options, {
    case: `orders with equal work, ${CALLERS} callers`,
    unit: "orders/s",
    ours: () => platform(equalOrders),
    peers: {
      ...(!noPostgres && { [EQUAL_PEER]: equalPeer }),
      "replicate(), requests to all nodes": () => replicated("all nodes"),
      "replicate(), requests to the leader": () => replicated("the leader"),
    },
    ...(!noPostgres && { goal: timesPeers(GOAL_RATIOS.equalWork) }),
  });
  return [...rows, equalWork];
});
export default bench;

/** The highest of the goals for the peers that ran. */
function timesPeers(ratios: Readonly<Record<string, number>>): NonNullable<Case<string>["goal"]> {
  return ({ ours, peers }) => {
    const goal = Math.max(
      ...Object.entries(peers).map(([name, rate]) => rate * (ratios[name] ?? 0)),
    );
    return { goal, met: ours >= goal };
  };
}

/** Each caller places its next order when the previous one has a response. */
async function load(urls: readonly string[], orders: typeof ORDERS): Promise<Sample> {
  const clients = urls.map((url) => new HttpCaller(url, CALLERS, systemClock));
  const requests = generateOrders("bench");
  const latenciesUs = createHistogram();
  const placeAll = async (count: number): Promise<void> => {
    let left = count;
    const place = async (client: HttpCaller): Promise<void> => {
      while (left-- > 0) {
        const { outcome, sentAtMs, endedAtMs } = await client.place(requests.next().value);
        if (outcome.kind !== "acknowledged") throw new Error(`${outcome.kind}: ${outcome.reason}`);
        latenciesUs.record(Math.max(1, Math.round((endedAtMs - sentAtMs) * 1_000)));
      }
    };
    await Promise.all(
      Array.from({ length: CALLERS }, (_, at) => place(clients[at % clients.length]!)),
    );
  };
  try {
    await placeAll(orders.warm);
    latenciesUs.reset();
    const beganMs = performance.now();
    await placeAll(orders.measured);
    const seconds = (performance.now() - beganMs) / 1_000;
    return {
      value: latenciesUs.count / seconds,
      p50Ms: latenciesUs.percentile(50) / 1_000,
      p99Ms: latenciesUs.percentile(99) / 1_000,
    };
  } finally {
    await Promise.all(clients.map((client) => client[Symbol.asyncDispose]()));
  }
}

async function stopAll(servers: readonly StartedServer[]): Promise<void> {
  for (const server of servers.toReversed()) await server.stop();
}
