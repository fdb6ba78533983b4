import { Admin } from "@platformatic/kafka";
import { createMessageQueue } from "@quorate/message-queue";
import { serveKafka } from "@quorate/message-queue/kafka";
import { noKafka, startKafka } from "@quorate/servers";

const SETTINGS = [
  "auto.create.topics.enable=false",
  // Abort expired transactions and detect dead members quickly.
  "transaction.abort.timed.out.transaction.cleanup.interval.ms=200",
  "group.min.session.timeout.ms=500",
  "offsets.retention.check.interval.ms=1000",
];

/** A broker on loopback, for one test file. */
export class Broker {
  readonly address: string;
  readonly admin: Admin;
  readonly #end: () => Promise<void>;

  private constructor(port: number, end: () => Promise<void>) {
    this.address = `127.0.0.1:${port}`;
    this.admin = new Admin({ clientId: "test", bootstrapBrokers: [this.address] });
    this.#end = end;
  }

  /** Starts Quorate's message queue, or Apache Kafka with `QUORATE_BROKER=kafka`. */
  static start(): Promise<Broker> {
    return process.env["QUORATE_BROKER"] === "kafka" ? Broker.kafka() : Broker.queue();
  }

  static async queue(): Promise<Broker> {
    const queue = await createMessageQueue();
    const { port } = await serveKafka(queue, { port: 0, autoCreateTopics: false });
    return new Broker(port, () => queue.close());
  }

  /** Starts Apache Kafka. `settings` are additional lines of `server.properties`. */
  static async kafka(settings: readonly string[] = []): Promise<Broker> {
    const responds = async (port: number): Promise<boolean> => {
      const { admin } = new Broker(port, async () => {});
      try {
        await admin.listTopics();
      } finally {
        await admin.close();
      }
      return true;
    };
    const ready = (port: number) => ({ answers: () => responds(port) });
    const [server] = await startKafka({
      settings: [...SETTINGS, ...settings],
      isShort: true,
      ready,
    });
    return new Broker(server!.port, () => server!.stop());
  }

  async createTopic(topic: string, partitions: number): Promise<void> {
    await this.admin.createTopics({ topics: [topic], partitions, replicas: 1 });
  }

  async stop(): Promise<void> {
    await this.admin.close();
    await this.#end();
  }
}

/** The available brokers, for tests that must pass on both. */
export const BROKERS: readonly ("queue" | "kafka")[] = noKafka ? ["queue"] : ["queue", "kafka"];
