import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { sinkCases, sourceCases } from "@quorate/test-kit/connector-cases";
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { KafkaClient } from "../../../src/connectors/kafka/kafka-client.ts";
import { commitLastingOffset, committedOffset } from "../../../src/connectors/kafka/offsets.ts";
import { checkSameTopic } from "../../../src/connectors/kafka/recovery.ts";
import * as stream from "../../../src/index.ts";
import {
  kafkaSink,
  type KafkaSinkOptions,
  kafkaSource,
  type KafkaSourceOptions,
  runOnKafka,
} from "../../../src/kafka.ts";
import { Broker } from "./broker.ts";
import { batchesOf, contentOf, fill, textsOf } from "./topics.ts";

let broker: Broker;
let topics = 0;

beforeAll(async () => {
  broker = await Broker.start();
}, 180_000);
afterAll(() => broker.stop());

async function newTopic(): Promise<string> {
  const topic = `topic-${topics++}`;
  await broker.createTopic(topic, 1);
  return topic;
}

function newClient(): KafkaClient {
  const client = new KafkaClient({ brokers: [broker.address] });
  onTestFinished(() => client.close());
  return client;
}

/** Brokers learn of a deleted or a new topic after the controller has responded. */
async function recreate(topic: string): Promise<void> {
  const client = newClient();
  const oldId = await client.topicId(topic);
  await broker.admin.deleteTopics({ topics: [topic] });
  await broker.createTopic(topic, 1);
  await expect.poll(async () => (await client.freshTopic(topic)).id).not.toBe(oldId);
}

function sourceOf(topic: string, options?: Partial<KafkaSourceOptions<string>>) {
  const decode = ({ value }): string => String(value);
  return kafkaSource({ brokers: [broker.address], topics: [topic], decode, ...options });
}

function sinkOf(topic: string, options?: Partial<KafkaSinkOptions<string>>) {
  const encode = (value: string) => ({ value });
  const place = { brokers: [broker.address], topic, transactionalIdPrefix: topic };
  return kafkaSink({ ...place, encode, ...options });
}

async function newCheckpoints(): Promise<stream.CheckpointStore> {
  const directory = await mkdtemp(join(tmpdir(), "quorate-lost-data-"));
  onTestFinished(() => rm(directory, { recursive: true }));
  return stream.fileCheckpoints({ directory });
}

function copy(source: stream.Source<string>, sink: stream.Sink<string>): stream.Pipeline {
  const pipeline = stream.createPipeline();
  pipeline.from(source).named("input").to(sink, "output");
  return pipeline;
}

function ignoreWarnings() {
  const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  return warn;
}

for (const until of ["never", "end"] as const) {
  describe(`until ${until}`, () => {
    sourceCases("kafkaSource", stream, {
      refusal: /with the ID \S+, but \S+ now has the ID \S+ .* set afterLoss/,
      exempt: { emptied: "offsets continue after deleted records, so none is lost" },
      async create() {
        const topic = await newTopic();
        return {
          source: () => sourceOf(topic, { until, maxWaitMs: 20 }),
          append: (records) => fill(broker.address, topic, records),
          replace: () => recreate(topic),
          // Kafka has no backups. Those of the message queue and of other tools fill a new topic.
          async backUp() {
            const records = await contentOf(broker.address, topic);
            return () => recreate(topic).then(() => fill(broker.address, topic, records));
          },
        };
      },
    });
  });
}

sinkCases("kafkaSink", stream, {
  refusal: /delete (any|the) checkpoints,? and recreate the topic/,
  exempt: { emptied: "retention deletes committed records, so their absence proves no loss" },
  async create() {
    const topic = await newTopic();
    return {
      sink: () => sinkOf(topic),
      output: () => contentOf(broker.address, topic),
      replace: () => recreate(topic),
      // The brokers' disks keep the topic's ID. Only the sink's evidence goes back here.
      async backUp() {
        const [client, group, place] = [newClient(), `${topic}/0/0`, { topic, partition: 0 }];
        const evidence = await committedOffset(client, group, place);
        return () => commitLastingOffset(client, group, place, evidence!, 3_600_000);
      },
      startOver: () => recreate(topic),
    };
  },
});

describe("a source whose topic is recreated", () => {
  it.for([
    { afterLoss: "earliest", read: ["x", "y", "z", "later"], skipped: 0 },
    { afterLoss: "latest", read: ["later"], skipped: 3 },
    { afterLoss: "go-on", read: ["z", "later"], skipped: 0 },
  ] as const)("applies $afterLoss once, and then knows the new topic", async (wanted) => {
    const warn = ignoreWarnings();
    const [topic, checkpoints] = [await newTopic(), await newCheckpoints()];
    const sink = new stream.MemorySink<string>();
    const run = async (afterLoss: KafkaSourceOptions<string>["afterLoss"]) => {
      const source = sourceOf(topic, { until: "end", afterLoss });
      const running = stream.runPipeline(copy(source, sink), { checkpoints });
      await running.done;
      return running.dropped;
    };
    await fill(broker.address, topic, ["a", "b"]);
    await run("fail");
    await recreate(topic);
    await fill(broker.address, topic, ["x", "y", "z"]);
    expect((await run(wanted.afterLoss)).skipped).toBe(wanted.skipped);
    expect(JSON.stringify(warn.mock.calls)).toContain("recreated or restored");
    await fill(broker.address, topic, ["later"]);
    await run("fail");
    expect(sink.committed).toEqual(["a", "b", ...wanted.read]);
  });

  it("fails while it runs", async () => {
    const [topic, sink] = [await newTopic(), new stream.MemorySink<string>()];
    await fill(broker.address, topic, ["a", "b"]);
    const options = { checkpoints: await newCheckpoints(), checkpointIntervalMs: 20 };
    await using run = stream.runPipeline(copy(sourceOf(topic), sink), options);
    const failure = run.done.catch((error: unknown) => error);
    await expect.poll(() => sink.committed).toEqual(["a", "b"]);
    await recreate(topic);
    await fill(broker.address, topic, ["x", "y", "z"]);
    expect(await failure).toMatchObject({ cause: { code: "position-lost" } });
    expect(sink.committed).toEqual(["a", "b"]);
  });

  it("fails at a position without an ID if that is after the end", async () => {
    const topic = await newTopic();
    await fill(broker.address, topic, ["x", "y"]);
    const read = batchesOf(textsOf(broker.address, topic), new Map([[`${topic}/0`, 5]]));
    await expect(read).rejects.toMatchObject({ code: "position-lost" });
  });
});

describe("a sink that has committed", () => {
  const write = (sink: stream.Sink<string>, records: string[], checkpoints) =>
    stream.runPipeline(copy(stream.fromArray(records), sink), { checkpoints }).done;

  it("continues in a recreated topic after one start with go-on", async () => {
    ignoreWarnings();
    const [topic, checkpoints] = [await newTopic(), await newCheckpoints()];
    await write(sinkOf(topic), ["a"], checkpoints);
    await recreate(topic);
    await write(sinkOf(topic, { afterLoss: "go-on" }), ["a"], checkpoints);
    await write(sinkOf(topic), ["a", "b"], checkpoints);
    expect(await contentOf(broker.address, topic)).toEqual(["b"]);
  });

  it("accepts the first ID of a topic that had none", async () => {
    const topic = await newTopic();
    const id = await newClient().topicId(topic);
    const written = { topic, topicId: id.replaceAll(/\w/g, "0"), checkpointId: 1 };
    expect(() => checkSameTopic(written as never, id)).not.toThrow();
  });

  it("accepts a pipeline with other checkpoints, such as the next day's", async () => {
    const topic = await newTopic();
    for (const day of ["a", "b"]) await write(sinkOf(topic), [day], await newCheckpoints());
    expect(await contentOf(broker.address, topic)).toEqual(["a", "b"]);
  });
});

describe("runOnKafka", () => {
  async function afterOneRun() {
    ignoreWarnings();
    const [input, output] = [await newTopic(), await newTopic()];
    const start = (application = input) =>
      runOnKafka(copy(sourceOf(input), sinkOf(output)), {
        brokers: [broker.address],
        application,
        commitEveryMs: 50,
      });
    await fill(broker.address, input, ["a", "b"]);
    await using _ = await start();
    await expect.poll(() => contentOf(broker.address, output)).toEqual(["a", "b"]);
    return { input, output, start };
  }

  it("stops if an input topic was recreated", async () => {
    const { input, start } = await afterOneRun();
    await recreate(input);
    await fill(broker.address, input, ["x", "y", "z"]);
    await using program = await start();
    await expect(program.done).rejects.toMatchObject({ cause: { code: "position-lost" } });
  });

  it("refuses to start over after its changelog was deleted, except under a new name", async () => {
    const { input, output, start } = await afterOneRun();
    await recreate(`${input}-changelog`);
    await expect(start()).rejects.toMatchObject({ code: "incompatible-state" });
    await using _ = await start(`${input}-again`);
    await expect.poll(() => contentOf(broker.address, output)).toEqual(["a", "b", "a", "b"]);
  });
});
