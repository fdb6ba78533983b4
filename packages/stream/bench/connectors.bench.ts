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

const LINES = "lines of files to rolling files, exactly once";
const READ = "a Kafka topic read";
const WRITTEN = "a Kafka topic written, exactly once";

/**
 * Compares the connectors with the clients that they are built on. It measures this process's CPU
 * time, which excludes the broker and other load. Only the connectors take file checkpoints (every
 * second) and write exactly once; the plain clients lose or repeat records in a crash.
 */
const bench: Bench = defineBench(async (options) => [
  ...(isWanted(options, LINES) ? [await lines(options)] : []),
  ...(isWanted(options, READ) || isWanted(options, WRITTEN) ? await kafka(options) : []),
]);

export default bench;

function isWanted({ case: part = "" }: BenchOptions, name: string): boolean {
  return name.toLowerCase().includes(part.toLowerCase());
}

async function lines(options: BenchOptions): Promise<Row | undefined> {
  const work = await LinesWork.of(options.quick ? 4_000 : 2_000_000);
  try {
    return await measured(options, {
      case: LINES,
      unit: "MB/s",
      ours: () => work.ours(),
      peers: {
        "readline's lines, awaited": () => work.readlineAwaited(),
        "readline's events": () => work.readlineEvents(),
      },
      limit: () => work.copied(),
    });
  } finally {
    await work.close();
  }
}

async function kafka(options: BenchOptions): Promise<readonly (Row | undefined)[]> {
  if (noKafka !== "") {
    reportMissingPeer("Kafka", noKafka);
    return [];
  }
  const broker = await Broker.kafka();
  try {
    const work = await KafkaWork.of(broker, options.quick ? 1_000 : 500_000);
    return [
      await measured(options, {
        case: READ,
        unit: "thousand messages/s",
        ours: () => work.read(),
        peers: { "@platformatic/kafka's Consumer": () => work.readBare() },
      }),
      await measured(options, {
        case: WRITTEN,
        unit: "thousand messages/s",
        ours: () => work.write(),
        peers: { "@platformatic/kafka's Producer": () => work.writeBare() },
      }),
    ];
  } finally {
    await broker.stop();
  }
}
