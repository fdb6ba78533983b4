import {
  type BenchOptions,
  defineBench,
  measured,
  reportMissingPeer,
  type Row,
  type Run,
  type Sample,
} from "@quorate/bench";
import {
  freePort,
  kafkaTool,
  noKafka,
  type Ready,
  type StartedServer,
  startKafka,
  startServer,
} from "@quorate/servers";
import kafkajs, { type Admin } from "kafkajs";
import { execFile, execFileSync } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";

/** Runs the built package, as users do: the sources would start more slowly and use more memory. */
const COMMAND = join(import.meta.dirname, "../bin/quorate-queue.js");
const PLAIN = "Kafka, which never syncs";
const FLUSHING = "Kafka, flush.messages=1";

/**
 * Compares with Apache Kafka, using Kafka's own load tools: acks=all, records of 100 bytes, and one
 * partition with a replica on each node.
 */
export default defineBench(async (options) => {
  if (noKafka) {
    reportMissingPeer("Kafka", noKafka);
    return [];
  }
  const rows = [];
  for (const nodes of [1, 3]) {
    const servers: StartedServer[] = [];
    try {
      servers.push(...(await startOurs(nodes)));
      // Three brokers take too long to start for a quick run, which compares with one only.
      if (nodes === 1 || !options.quick) {
        servers.push(...(await startKafka({ nodes, ready: (port) => readiness(port, nodes) })));
      }
      rows.push(...(await compare(options, servers[0]!, servers[nodes], nodes)));
    } finally {
      await Promise.all(servers.map((server) => server.stop()));
    }
  }
  return rows;
});

async function compare(
  options: BenchOptions,
  ours: StartedServer,
  kafka: StartedServer | undefined,
  nodes: number,
): Promise<(Row | undefined)[]> {
  const on = nodes === 1 ? "one node" : `${nodes} nodes`;
  const records = options.quick ? 100 : 1_000_000;
  const roundTrips = options.quick ? 10 : 1_500;
  const atMost = (
    name: string,
    unit: string,
    goal: number,
    measure: (server: StartedServer) => Promise<Sample>,
  ) =>
    nodes > 1 || !kafka
      ? undefined
      : measured(options, {
          case: `${name}, ${on}`,
          unit,
          ours: () => measure(ours),
          peers: { [PLAIN]: () => measure(kafka) },
          goal: ({ ours: value }) => ({ goal, met: value <= goal }),
        });
  const idle = [
    await atMost("start", "s", 0.5, restart),
    await atMost("memory when idle", "MB", 100, memory),
  ];
  await createTopic(ours, "plain", nodes);
  if (kafka) {
    await createTopic(kafka, "plain", nodes);
    await createTopic(kafka, "flushing", nodes);
  }
  const kafkaRuns = (
    measure: (server: StartedServer, topic: string) => Promise<Sample>,
  ): Record<string, Run> =>
    kafka
      ? { [PLAIN]: () => measure(kafka, "plain"), [FLUSHING]: () => measure(kafka, "flushing") }
      : {};
  return [
    ...idle,
    await measured<string>(options, {
      case: `records of 100 bytes, ${on}`,
      unit: "records/s",
      ours: () => produce(ours, "plain", records),
      peers: kafkaRuns((server, topic) => produce(server, topic, records)),
      ...(kafka && {
        goal: ({ ours: value, peers }) => {
          const goal = Math.max(0.5 * peers[PLAIN]!, 2.5 * peers[FLUSHING]!);
          return { goal, met: value >= goal };
        },
      }),
    }),
    await atMost("memory after the load", "MB", 250, memory),
    await measured<string>(options, {
      case: `from producer to consumer, mean, ${on}`,
      unit: "ms",
      ours: () => endToEnd(ours, "plain", roundTrips),
      peers: kafkaRuns((server, topic) => endToEnd(server, topic, roundTrips)),
      ...(kafka && {
        goal: ({ ours: value, peers }) => ({ goal: peers[PLAIN]!, met: value <= peers[PLAIN]! }),
      }),
    }),
  ];
}

async function startOurs(count: number): Promise<StartedServer[]> {
  const nodes = await Promise.all(
    Array.from({ length: count }, async (_, at) => `n${at}=127.0.0.1:${await freePort()}`),
  );
  const start = (_node: string, at: number): Promise<StartedServer> =>
    startServer("queue", (_, port) => ({
      command: [
        process.execPath,
        COMMAND,
        "serve",
        "--port",
        `${port}`,
        "--name",
        `n${at}`,
        "--nodes",
        nodes.join(),
      ],
      ready: readiness(port, count),
    }));
  return Promise.all(nodes.map(start));
}

function readiness(port: number, nodes: number): Ready {
  const answers = async (): Promise<boolean> => {
    const { brokers, controller } = await asAdmin(port, (admin) => admin.describeCluster());
    return brokers.length === nodes && controller !== null;
  };
  return { answers };
}

async function asAdmin<T>(port: number, use: (admin: Admin) => Promise<T>): Promise<T> {
  const admin = new kafkajs.Kafka({
    brokers: [`127.0.0.1:${port}`],
    logLevel: kafkajs.logLevel.NOTHING,
    retry: { retries: 0 },
  }).admin();
  try {
    await admin.connect();
    return await use(admin);
  } finally {
    await admin.disconnect();
  }
}

function createTopic(
  { port }: StartedServer,
  topic: string,
  replicationFactor: number,
): Promise<boolean> {
  const configEntries = topic === "flushing" ? [{ name: "flush.messages", value: "1" }] : [];
  return asAdmin(port, (admin) =>
    admin.createTopics({
      topics: [{ topic, replicationFactor, configEntries }],
      waitForLeaders: false,
    }),
  );
}

async function restart({ process }: StartedServer): Promise<Sample> {
  await process.kill();
  const startMs = performance.now();
  await process.start();
  return { value: (performance.now() - startMs) / 1_000 };
}

async function memory({ process }: StartedServer): Promise<Sample> {
  return { value: Number(execFileSync("ps", ["-o", "rss=", "-p", `${process.pid}`])) / 1_024 };
}

async function produce({ port }: StartedServer, topic: string, records: number): Promise<Sample> {
  const args = `--topic ${topic} --num-records ${records} --record-size 100 --throughput -1 --command-property acks=all --bootstrap-server 127.0.0.1:${port}`;
  const [value] = await run(
    "ProducerPerformance",
    args,
    new RegExp(`^${records} records sent, ([\\d.]+)`, "m"),
  );
  return { value: value! };
}

async function endToEnd({ port }: StartedServer, topic: string, count: number): Promise<Sample> {
  const found = /Avg latency: ([\d.]+).*50th = (\d+), 99th = (\d+)/s;
  const [value, p50Ms, p99Ms] = await run(
    "EndToEndLatency",
    `--bootstrap-server 127.0.0.1:${port} --topic ${topic} --num-records ${count} --producer-acks all --record-size 100`,
    found,
  );
  return { value: value!, p50Ms: p50Ms!, p99Ms: p99Ms! };
}

async function run(tool: string, args: string, figures: RegExp): Promise<number[]> {
  const [java, ...rest] = kafkaTool(tool, { isShort: true });
  const { stdout } = await promisify(execFile)(java!, [...rest, ...args.split(" ")]);
  const found = figures.exec(stdout);
  if (!found) throw new Error(`unexpected output from ${tool}: ${stdout}`);
  return found.slice(1).map(Number);
}
