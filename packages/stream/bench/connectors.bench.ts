import {
  type Bench,
  type BenchOptions,
  defineBench,
  measured,
  reportMissingPeer,
  type Row,
} from "@quorate/bench";
import { noKafka } from "@quorate/servers";
import { Broker } from "../test/connectors/kafka/broker.ts";
import { KafkaWork } from "./connectors/kafka-work.ts";
import { LinesWork } from "./connectors/lines-work.ts";

const LINES = "copy lines between files, exactly once";
const READ = "read a Kafka topic";
const WRITE = "write a Kafka topic, exactly once";

/**
 * Compares the connectors with the clients that they are built on. It measures this process's CPU
 * time, which excludes the broker and other load. Only the connectors take file checkpoints (every
 * second) and write exactly once; the plain clients lose or repeat records in a crash.
 */
const bench: Bench = defineBench(async (options) => [
  ...(isSelected(options, LINES) ? [await measureFiles(options)] : []),
  ...(isSelected(options, READ) || isSelected(options, WRITE) ? await measureKafka(options) : []),
]);

export default bench;

function isSelected({ case: filter = "" }: BenchOptions, name: string): boolean {
  return name.toLowerCase().includes(filter.toLowerCase());
}

async function measureFiles(options: BenchOptions): Promise<Row | undefined> {
  const work = await LinesWork.create(options.quick ? 4_000 : 2_000_000);
  try {
    return await measured(options, {
      case: LINES,
      unit: "MB/s",
      ours: () => work.copyWithPipeline(),
      peers: {
        "readline with for await": () => work.copyWithForAwait(),
        "readline with events": () => work.copyWithEvents(),
      },
      limit: () => work.copyBytes(),
    });
  } finally {
    await work.close();
  }
}

async function measureKafka(options: BenchOptions): Promise<readonly (Row | undefined)[]> {
  if (noKafka !== "") {
    reportMissingPeer("Kafka", noKafka);
    return [];
  }
  const broker = await Broker.kafka();
  try {
    const work = await KafkaWork.create(broker, options.quick ? 1_000 : 500_000);
    return [
      await measured(options, {
        case: READ,
        unit: "thousand messages/s",
        ours: () => work.read(),
        peers: { "@platformatic/kafka Consumer": () => work.readWithClient() },
      }),
      await measured(options, {
        case: WRITE,
        unit: "thousand messages/s",
        ours: () => work.write(),
        peers: { "@platformatic/kafka Producer": () => work.writeWithClient() },
      }),
    ];
  } finally {
    await broker.stop();
  }
}
