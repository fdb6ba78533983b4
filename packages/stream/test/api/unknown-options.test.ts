import { Readable } from "node:stream";
import { expect, it } from "vitest";
import { filesSink, filesSource, textLines } from "../../src/files.ts";
import { kafkaSink, kafkaSource, runOnKafka } from "../../src/kafka.ts";
import { linesSource } from "../../src/lines.ts";
import * as postgres from "../../src/postgres.ts";
import { sseSink, sseSource } from "../../src/sse.ts";
import { iterableSource } from "../../src/streams.ts";
import { webSocketSink, webSocketSource } from "../../src/websocket.ts";
import * as stream from "../../src/index.ts";
import { lmdbState } from "../../src/lmdb.ts";

const TYPO = { colour: "red" } as never;

// Connectors are only created, never opened, so nothing connects to these.
const pool = { connect: () => Promise.reject(new Error("not connected")) } as never;
const topics = { brokers: ["unused.invalid:9092"], topics: ["a"], decode: String };
const topic = { brokers: topics.brokers, topic: "a", encode: () => ({ value: "" }) };
const events = { url: "http://unused.invalid", decode: String };
const directory = "/none";

const numbers = (pipeline = stream.createPipeline()) =>
  pipeline.from(stream.fromArray([1]), { watermarks: stream.boundedDisorder(Number, 0) });
const keyed = (pipeline = stream.createPipeline()) => numbers(pipeline).keyBy(String);
const complete = () => numbers().to(new stream.MemorySink(), "out");

type Keyed = ReturnType<typeof keyed>;

function joined(join: (left: Keyed, right: Keyed) => unknown): () => unknown {
  const pipeline = stream.createPipeline();
  return () => join(keyed(pipeline), keyed(pipeline));
}

function view(
  use: (views: postgres.PostgresViews, orders: postgres.View<{ id: string }>) => unknown,
) {
  return () => {
    const views = postgres.postgresViews(pool, { name: "a" });
    return use(views, views.table("orders", { id: "text" }));
  };
}

it.each<[string, () => unknown]>([
  ["fromArray", () => stream.fromArray([], TYPO)],
  ["from", () => stream.createPipeline().from(stream.fromArray([]), TYPO)],
  ["boundedDisorder", () => stream.boundedDisorder(Number, 0, TYPO)],
  ["punctuated", () => stream.punctuated(Number, Number, TYPO)],
  ["tumbling", () => stream.tumbling(10, TYPO)],
  ["sliding", () => stream.sliding(10, 5, TYPO)],
  ["session", () => stream.session(10, TYPO)],
  ["continuousTrigger", () => stream.continuousTrigger(10, "event", TYPO)],
  ["countEvictor", () => stream.countEvictor(10, TYPO)],
  ["timeEvictor", () => stream.timeEvictor(10, TYPO)],
  ["asyncMap", () => numbers().asyncMap(String, TYPO)],
  ["lookupJoin", () => numbers().lookupJoin(TYPO)],
  [
    "the cache of lookupJoin",
    () => numbers().lookupJoin({ keyOf: String, lookUp: String, join: String, cache: TYPO }),
  ],
  ["countWindow", () => keyed().countWindow(2, TYPO)],
  ["deduplicate", () => keyed().deduplicate(TYPO)],
  ["topN", () => keyed().topN(TYPO)],
  [
    "ttl",
    () =>
      stream.runForTest(
        keyed().deduplicate({ keep: "first", ttl: TYPO }).to(new stream.MemorySink(), "out"),
      ),
  ],
  ["intervalJoin", joined((left, right) => left.intervalJoin(right, TYPO, String))],
  ["temporalJoin", joined((left, right) => left.temporalJoin(right, String, TYPO))],
  ["tableJoin", joined((left, right) => left.tableJoin(right, String, TYPO))],
  ["a side of tableJoin", joined((left, right) => left.tableJoin(right, String, { left: TYPO }))],
  ["results", () => numbers().results(TYPO)],
  ["runPipeline", () => stream.runPipeline(complete(), TYPO)],
  ["runProgram", () => stream.runProgram("./none.js", TYPO)],
  ["runForTest", () => stream.runForTest(complete(), TYPO)],
  ["a crash of runForTest", () => stream.runForTest(complete(), { crashes: [TYPO] })],
  ["fixedDelay", () => stream.fixedDelay(TYPO)],
  ["exponentialDelay", () => stream.exponentialDelay(TYPO)],
  ["fileCheckpoints", () => stream.fileCheckpoints(TYPO)],
  ["the dependencies of fileCheckpoints", () => stream.fileCheckpoints({ directory }, TYPO)],
  ["savepointDirectory", () => stream.savepointDirectory(directory, TYPO)],
  ["lmdbState", () => lmdbState(TYPO)],
  ["filesSource", () => filesSource(TYPO)],
  ["the dependencies of filesSource", () => filesSource({ directory, format: textLines() }, TYPO)],
  ["filesSink", () => filesSink(TYPO)],
  ["the dependencies of filesSink", () => filesSink({ directory, encode: String }, TYPO)],
  ["linesSource", () => linesSource(Readable.from([]), TYPO)],
  ["iterableSource", () => iterableSource([], TYPO)],
  ["kafkaSource", () => kafkaSource(TYPO)],
  [
    "from of kafkaSource",
    () => kafkaSource({ ...topics, from: { timeMs: 0, colour: "red" } as never }),
  ],
  ["the dependencies of kafkaSource", () => kafkaSource(topics, TYPO)],
  ["kafkaSink", () => kafkaSink(TYPO)],
  ["the dependencies of kafkaSink", () => kafkaSink(topic, TYPO)],
  ["runOnKafka", () => runOnKafka(complete(), TYPO)],
  ["sseSource", () => sseSource(TYPO)],
  ["the dependencies of sseSource", () => sseSource(events, TYPO)],
  ["sseSink", () => sseSink(TYPO)],
  ["the dependencies of sseSink", () => sseSink({}, TYPO)],
  ["webSocketSource", () => webSocketSource(TYPO)],
  ["the dependencies of webSocketSource", () => webSocketSource(events, TYPO)],
  ["webSocketSink", () => webSocketSink(TYPO)],
  ["the dependencies of webSocketSink", () => webSocketSink({}, TYPO)],
  ["postgresSink", () => postgres.postgresSink(pool, TYPO)],
  [
    "the dependencies of postgresSink",
    () => postgres.postgresSink(pool, { write: async () => {} }, TYPO),
  ],
  ["postgresChanges", () => postgres.postgresChanges(pool, TYPO)],
  [
    "the dependencies of postgresChanges",
    () => postgres.postgresChanges(pool, { slot: "a", tables: ["a"] }, TYPO),
  ],
  ["dropPostgresSlot", () => postgres.dropPostgresSlot(pool, "a", TYPO)],
  ["postgresCheckpoints", () => postgres.postgresCheckpoints(pool, TYPO)],
  [
    "the dependencies of postgresCheckpoints",
    () => postgres.postgresCheckpoints(pool, { name: "a" }, TYPO),
  ],
  ["postgresViews", () => postgres.postgresViews(pool, TYPO)],
  ["the dependencies of postgresViews", () => postgres.postgresViews(pool, { name: "a" }, TYPO)],
  ["keep", view((views, orders) => views.keep("kept", orders, TYPO))],
])("an unknown option is rejected, with the valid ones: %s", async (_, call) => {
  await expect(async () => call()).rejects.toMatchObject({
    code: "invalid-option",
    message: expect.stringMatching(/unknown option ".*colour"; valid options: \w/),
  });
});

it.each<[string, () => unknown]>([
  ["createPipeline", () => stream.createPipeline(TYPO)],
  ["window", () => keyed().window(stream.tumbling(10), TYPO)],
])("%s rejects options, and says where they belong", (name, call) => {
  expect(call).toThrow(`${name} takes no options; `);
});
