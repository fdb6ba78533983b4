import { execFileSync } from "node:child_process";
import { existsSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { homedir } from "node:os";
import { join } from "node:path";
import { freePort } from "./free-port.ts";
import { hasProgram } from "./has-program.ts";
import type { Ready } from "./server-process.ts";
import { type StartedServer, startServer } from "./start-server.ts";

/** Where the scripts `test/peers/fetch` of packages put what they bring. */
export const PEERS: string =
  process.env["QUORATE_CACHE"] ??
  join(process.env["XDG_CACHE_HOME"] ?? join(homedir(), ".cache"), "quorate");
const JARS = join(PEERS, "kafka-4.1.2");
/** Any 16 bytes; as text they must not begin with a dash. */
const CLUSTER_ID = Buffer.from("a cluster by now").toString("base64url");

/** A part of a test's title: why Apache Kafka cannot run here; empty when it can. */
export const noKafka: string = !existsSync(join(JARS, "kafka-tools-4.1.2.jar"))
  ? " (left out: Kafka's jars are not there; run packages/stream/test/peers/fetch)"
  : hasProgram("java")
    ? ""
    : " (left out: there is no java; apt-get install openjdk-17-jre-headless)";

interface JavaOptions {
  /** Whether a quick start counts for more than speed. */
  readonly isShort?: boolean;
}

/** Returns the JVM arguments. Kafka logs nothing, because the jars include no SLF4J binding. */
function java({ isShort }: JavaOptions): string[] {
  return [
    ...(isShort ? ["-Xmx384m", "-XX:TieredStopAtLevel=1"] : ["-Xmx1g"]),
    "-cp",
    join(JARS, "*"),
  ];
}

/** The command of one of Kafka's tools, by the name of its class. */
export function kafkaTool(name: string, options: JavaOptions = {}): string[] {
  return ["java", ...java(options), `org.apache.kafka.tools.${name}`];
}

export interface KafkaOptions extends JavaOptions {
  readonly nodes?: number;
  /** More lines of `server.properties`. */
  readonly settings?: readonly string[];
  readonly ready: (port: number) => Ready;
}

/** Brokers that are their own controllers (KRaft). */
export async function startKafka({
  nodes = 1,
  settings = [],
  ready,
  ...options
}: KafkaOptions): Promise<StartedServer[]> {
  const controllers = await Promise.all(Array.from({ length: nodes }, () => freePort()));
  const voters = controllers.map((port, id) => `${id}@127.0.0.1:${port}`);
  const start = (controller: number, id: number): Promise<StartedServer> =>
    startServer("kafka", async (folder, port) => {
      const file = join(folder, "server.properties");
      const lines = [
        "process.roles=broker,controller",
        `node.id=${id}`,
        `controller.quorum.voters=${voters.join()}`,
        `listeners=PLAINTEXT://127.0.0.1:${port},CONTROLLER://127.0.0.1:${controller}`,
        `advertised.listeners=PLAINTEXT://127.0.0.1:${port}`,
        `log.dirs=${join(folder, "data")}`,
        "controller.listener.names=CONTROLLER",
        "listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT",
        "offsets.topic.num.partitions=4",
        "offsets.topic.replication.factor=1",
        "transaction.state.log.num.partitions=4",
        "transaction.state.log.replication.factor=1",
        "transaction.state.log.min.isr=1",
        "group.initial.rebalance.delay.ms=0",
      ];
      await writeFile(file, [...lines, ...settings].join("\n"));
      const format = ["kafka.tools.StorageTool", "format", "-t", CLUSTER_ID, "-c", file];
      execFileSync("java", [...java({ isShort: true }), ...format], { stdio: "pipe" });
      return { command: ["java", ...java(options), "kafka.Kafka", file], ready: ready(port) };
    });
  return Promise.all(controllers.map(start));
}
