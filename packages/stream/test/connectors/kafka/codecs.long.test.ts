import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { kafkaSink } from "../../../src/kafka.ts";
import { batchesIn, recordsOf } from "../../../src/connectors/kafka/kafka-record.ts";
import { noKafka } from "@quorate/servers";
import { Broker } from "./broker.ts";
import { contentOf, fill } from "./topics.ts";

/** Batches that `MemoryRecords.withRecords` of kafka-clients 4.1.2 built from two records. */
const JAVA_BATCHES = {
  gzip: "AAAAAAAAAAAAAABh/////wJDNhdhAAEAAAABAAAAAAAAAAEAAAAAAAAAAv//////////////////AAAAAh+LCAAAAAAAAP+TYGBgYMrmSsssKi5hMGFgYmLUKE5Nzs9LUUChGADkoNbjKAAAAA==",
  snappy:
    "AAAAAAAAAAAAAABv/////wJH4jvWAAIAAAABAAAAAAAAAAEAAAAAAAAAAv//////////////////AAAAAoJTTkFQUFkAAAAAAQAAAAEAAAAqKJwYAAAAAmsKZmlyc3QANAACAgEoc2Vjb25kIHNlY29uZCBzZWNvbmQA",
  lz4: "AAAAAAAAAAAAAABk/////wJp7v9eAAMAAAABAAAAAAAAAAEAAAAAAAAAAv//////////////////AAAAAgQiTRhgQIIkAAAA9QsYAAAAAmsKZmlyc3QANAACAgEoc2Vjb25kIAcAUGNvbmQAAAAAAA==",
  zstd: "AAAAAAAAAAAAAABe/////wJ4Xyp/AAQAAAABAAAAAAAAAAEAAAAAAAAAAv//////////////////AAAAAii1L/0AWAwBANgYAAAAAmsKZmlyc3QANAACAgEoc2Vjb25kIAABAOooYwEAAA==",
} as const;

type Codec = keyof typeof JAVA_BATCHES;

describe.each(Object.keys(JAVA_BATCHES) as Codec[])("%s as Java's clients write it", (codec) => {
  it("is read", () => {
    const bytes = Buffer.from(JAVA_BATCHES[codec], "base64");
    const [batch] = batchesIn(bytes);
    const records = [...recordsOf({ topic: "t", partition: 0 }, batch!, 0n)];
    expect(records.map(({ key, value }) => [key && String(key), String(value)])).toEqual([
      ["k", "first"],
      [null, "second second second"],
    ]);
  });
});

/** Enough data for several blocks of every codec. */
const texts = Array.from({ length: 3_000 }, (_, at) => `${at} ${Math.sin(at)}`.repeat(at % 9));

describe.skipIf(noKafka !== "")(`with a real broker${noKafka}`, () => {
  let broker: Broker;
  beforeAll(async () => {
    broker = await Broker.kafka();
  });
  afterAll(() => broker.stop());

  /** Creates a topic that the broker recompresses with Java's codecs. */
  async function topicOf(topic: string, compression: string): Promise<void> {
    const configs = [{ name: "compression.type", value: compression }];
    await broker.admin.createTopics({ topics: [topic], partitions: 1, replicas: 1, configs });
  }

  it.each(Object.keys(JAVA_BATCHES) as Codec[])(
    "%s written by Java is read, even in several blocks",
    async (codec) => {
      await topicOf(codec, codec);
      await fill(broker.address, codec, texts);
      expect(await contentOf(broker.address, codec)).toEqual(texts);
    },
  );

  it.each(["gzip", "snappy", "lz4"] as const)(
    "%s written by a sink is read by Java",
    async (compression) => {
      const topic = `from-${compression}`;
      await topicOf(topic, "uncompressed");
      const options = { brokers: [broker.address], topic, compression };
      const sink = kafkaSink<string>({ ...options, encode: (value) => ({ value }) });
      const writer = await sink.open({ id: "out", subtask: 0, subtasks: 1 });
      await writer.write(texts);
      await writer.close?.();
      expect(await contentOf(broker.address, topic)).toEqual(texts);
    },
  );
});
