import { execFileSync } from "node:child_process";
import { existsSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { freePort } from "./free-port.ts";
import { SHORT_LIVED_JVM } from "./jvm.ts";
import { hasProgram, PEERS } from "./programs.ts";
import type { Ready } from "./server-process.ts";
import { type StartedServer, startServer } from "./start-server.ts";

const JARS = join(PEERS, "kafka-4.4.0");
/** Any 16 bytes whose base64url encoding does not start with a dash. */
const CLUSTER_ID = Buffer.from("a cluster by now").toString("base64url");

/** A test title suffix that explains why Apache Kafka cannot run here. Empty if it can. */
export const noKafka: string = !existsSync(join(JARS, "kafka-tools-4.4.0.jar"))
  ? " (left out: Kafka's jars are not there; run packages/stream/test/peers/fetch)"
  : hasProgram("java")
    ? ""
    : " (left out: java is missing; install Java 25)";

interface JavaOptions {
  /** Whether to tune the JVM for fast startup instead of peak performance. */
  readonly isShort?: boolean;
}

/** Returns the JVM arguments. Kafka logs nothing, because the jars include no SLF4J binding. */
function java({ isShort }: JavaOptions): string[] {
  return [...(isShort ? ["-Xmx384m", ...SHORT_LIVED_JVM] : ["-Xmx1g"]), "-cp", join(JARS, "*")];
}

/** Returns the command line that runs the Kafka tool with this class name. */
export function kafkaTool(name: string, options: JavaOptions = {}): string[] {
  return ["java", ...java(options), `org.apache.kafka.tools.${name}`];
}

export interface KafkaOptions extends JavaOptions {
  readonly nodes?: number;
  /** More lines of `server.properties`. */
  readonly settings?: readonly string[];
  readonly ready: (port: number) => Ready;
}

/** Starts Kafka nodes that each act as both broker and controller (KRaft). */
export async function startKafka({
  nodes = 1,
  settings = [],
  ready,
  ...options
}: KafkaOptions): Promise<StartedServer[]> {
  const controllers = await Promise.all(Array.from({ length: nodes }, () => freePort()));
  const voters = controllers.map((port, id) => `${id}@127.0.0.1:${port}`);
  const start = (controller: number, id: number): Promise<StartedServer> =>
    startServer("kafka", async (directory, port) => {
      const file = join(directory, "server.properties");
      const lines = [
        "process.roles=broker,controller",
        `node.id=${id}`,
        `controller.quorum.voters=${voters.join()}`,
        `listeners=PLAINTEXT://127.0.0.1:${port},CONTROLLER://127.0.0.1:${controller}`,
        `advertised.listeners=PLAINTEXT://127.0.0.1:${port}`,
        `log.dirs=${join(directory, "data")}`,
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
