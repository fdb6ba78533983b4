import { createServer } from "node:http";
import { PassThrough } from "node:stream";
import { text } from "node:stream/consumers";
import { setImmediate } from "node:timers/promises";
import { createMessageQueue } from "@quorate/message-queue";
import { serveKafka } from "@quorate/message-queue/kafka";
import { MemoryFileSystem, VirtualClock } from "@quorate/runtime/testing";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { WebSocketServer } from "ws";
import { decodeAll } from "../../src/connectors/shared/decoding.ts";
import { filesSink } from "../../src/files.ts";
import { kafkaSink, kafkaSource } from "../../src/kafka.ts";
import { linesSink } from "../../src/lines.ts";
import { sseSink, sseSource } from "../../src/sse.ts";
import { writableSink } from "../../src/streams.ts";
import { webSocketSink, webSocketSource } from "../../src/websocket.ts";
import { createPipeline, fromArray, MemorySink, runPipeline } from "../../src/index.ts";
import { batchesOf } from "./kafka/topics.ts";

const VALUES = ["3", "0", "2", "1"];
const refused = () => new TypeError("fetch failed", { cause: { code: "ECONNREFUSED" } });

/** Settles after as many turns as the value says, and returns "0" without a promise. */
function slowly(value: string, result: () => unknown) {
  if (value === "0") return result();
  return (async () => {
    for (let turn = 0; turn < Number(value); turn++) await setImmediate();
    return result();
  })();
}

async function kafkaTopic(values: readonly (string | null)[]) {
  const queue = await createMessageQueue();
  const server = await serveKafka(queue, { port: 0 });
  onTestFinished(async () => {
    await server.stop();
    await queue.stop();
  });
  await queue.createTopic("t", { partitions: 1 });
  const brokers = [server.address];
  await run(fromArray(values), kafkaSink({ brokers, topic: "t", encode: (value) => ({ value }) }));
  return { brokers, topics: ["t"], until: "end" } as const;
}

async function listen(server) {
  await new Promise((resolve) => server.listen(0, "127.0.0.1", resolve));
  onTestFinished(() => void server.close());
  return `127.0.0.1:${server.address().port}`;
}

const start = (source, sink) => runPipeline(createPipeline().from(source).to(sink, "out"));
const run = (source, sink) => start(source, sink).done;

/** Each creates a source of `VALUES`. */
const SOURCES = {
  kafkaSource: async (decode, more) =>
    kafkaSource({
      ...(await kafkaTopic(VALUES)),
      decode: ({ value }) => decode(String(value)),
      ...more,
    }),
  sseSource: async (decode, more) => {
    const server = createServer(({ headers }, response) => {
      if (headers["last-event-id"]) return void response.writeHead(204).end();
      response.writeHead(200, { "content-type": "text/event-stream" });
      response.end(
        `retry: 1\n${VALUES.map((value) => `id: ${value}\ndata: ${value}\n\n`).join("")}`,
      );
    });
    const url = `http://${await listen(server)}`;
    return sseSource({ url, decode: ({ data }) => decode(data), ...more });
  },
  webSocketSource: async (decode, more) => {
    const server = createServer();
    new WebSocketServer({ server }).on("connection", (socket) => {
      for (const value of VALUES) socket.send(value);
      socket.close(1_000);
    });
    return webSocketSource({ url: `ws://${await listen(server)}`, decode, ...more });
  },
};

describe.each(Object.entries(SOURCES))("%s with an async decode", (_, create) => {
  const failingAt2 = (error) => (value) =>
    slowly(value, () => {
      if (value === "2") throw error;
      return Number(value);
    });

  it("emits the decoded values in order, and passes rejections to onInvalid", async () => {
    const warn = vi.spyOn(process, "emitWarning").mockReturnValue();
    onTestFinished(() => warn.mockRestore());
    const onInvalid = vi.fn<() => void>();
    const sink = new MemorySink();
    const running = start(await create(failingAt2(new Error("bad")), { onInvalid }), sink);
    await running.done;
    expect(sink.committed).toEqual([3, 0, 1]);
    expect(onInvalid).toHaveBeenCalledOnce();
    expect(running.dropped.total).toBe(1);
  });

  it.each([
    refused(),
    Object.assign(new Error("Bad gateway"), { status: 502 }),
    Object.assign(new Error("Unavailable"), { statusCode: 503 }),
    AbortSignal.abort().reason,
  ])("skips no record while a service is down: %s", async (error) => {
    const onInvalid = vi.fn<() => void>();
    const source = await create(failingAt2(error), { onInvalid });
    await expect(run(source, new MemorySink())).rejects.toThrow("decode calls is unavailable");
    expect(onInvalid).not.toHaveBeenCalled();
  });
});

it("webSocketSource rejects a position that is a promise", async () => {
  const source = await SOURCES.webSocketSource(Number, { positionOf: async (value) => value });
  await expect(run(source, new MemorySink())).rejects.toThrow("positionOf returned a promise");
});

it("kafkaSource can resume at each record, past skipped tombstones and rejected records", async () => {
  const topic = await kafkaTopic(["1", null, "bad", "2", null]);
  const decode = async ({ value }) => JSON.parse(String(value));
  const source = kafkaSource({ ...topic, decode, skipTombstones: true, onInvalid: () => {} });
  const batches = (await batchesOf(source)).filter(({ records }) => records.length > 0);
  expect(batches.map((one) => [one.records, one.positionBefore!(0), one.position])).toEqual([
    [[1], 0, 3],
    [[2], 3, 5],
  ]);
});

it("kafkaSource reports a backlog before a slow decode, and passes records on while it runs", async () => {
  const clock = new VirtualClock();
  const decode = async ({ value }) => {
    await clock.advance(60);
    return String(value);
  };
  const source = kafkaSource({ ...(await kafkaTopic(VALUES)), decode }, { clock });
  const batches = (await batchesOf(source)).slice(1);
  expect(batches.map(({ records, position, hasMore }) => [records, position, hasMore])).toEqual([
    [[], 0, true],
    [["3", "0"], 2, true],
    [["2", "1"], 4, false],
  ]);
});

it("a decode that never settles is named in a warning", async () => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  const warn = vi.spyOn(process, "emitWarning").mockReturnValue();
  onTestFinished(() => void vi.useRealTimers().restoreAllMocks());
  void decodeAll(
    [7],
    () => new Promise(() => {}),
    (offset) => `offset ${offset}`,
  );
  vi.runAllTimers();
  expect(warn.mock.calls[0]![0]).toContain("at offset 7");
});

async function throughStream(create, records) {
  const stream = new PassThrough();
  await run(fromArray(records), create(stream));
  return text(stream.end());
}

async function framesOf(sink, records) {
  onTestFinished(() => sink.close());
  await sink.recover({ id: "out" }, []);
  const writer = await sink.open({ id: "out", subtask: 0, subtasks: 1 });
  await writer.write(records);
  return writer
    .prepare(1)
    .frames.map((frame) => frame.replace(/^id: .*\ndata: /, ""))
    .join("");
}

/** Each writes the records, and returns the output as text. */
const SINKS = {
  linesSink: (encode, records) => throughStream((stream) => linesSink(stream, encode), records),
  writableSink: (encode, records) =>
    throughStream((stream) => writableSink(stream, encode), records),
  sseSink: (encode, records) => framesOf(sseSink({ encode }), records),
  webSocketSink: (encode, records) => framesOf(webSocketSink({ encode }), records),
  filesSink: async (encode, records) => {
    const fileSystem = new MemoryFileSystem();
    await run(fromArray(records), filesSink({ directory: "/out", encode }, { fileSystem }));
    const file = await fileSystem.open(`/out/${(await fileSystem.list("/out"))[0]}`);
    const bytes = Buffer.alloc(await file.size());
    await file.read(bytes, 0);
    return bytes.toString();
  },
  kafkaSink: async (encode, records) => {
    const topic = await kafkaTopic([]);
    const toMessage = (record) => {
      const value = encode(record);
      return value instanceof Promise ? value.then((one) => ({ value: one })) : { value };
    };
    await run(
      fromArray(records),
      kafkaSink({ brokers: topic.brokers, topic: "t", encode: toMessage }),
    );
    const batches = await batchesOf(
      kafkaSource({ ...topic, decode: ({ value }) => String(value) }),
    );
    return batches.flatMap((batch) => batch.records).join("");
  },
};

describe.each(Object.entries(SINKS))("%s", (_, write) => {
  it("writes the results of an async encode in order", async () => {
    const written = await write((value) => slowly(value, () => `<${value}>`), VALUES);
    expect(written.replaceAll("\n", "")).toBe("<3><0><2><1>");
  });

  it("names the record for which encode rejects, or the outage", async () => {
    await expect(write(() => Promise.reject(new Error("bad")), ["x"])).rejects.toThrow(
      "cannot encode 'x': bad",
    );
    await expect(write(() => Promise.reject(refused()), ["x"])).rejects.toThrow(
      "encode calls is unavailable",
    );
  });

  it("rejects a record that is a promise", async () => {
    const warn = vi.spyOn(process, "emitWarning").mockReturnValue();
    onTestFinished(() => warn.mockRestore());
    await expect(write((record) => JSON.stringify(record), [Promise.resolve(1)])).rejects.toThrow(
      "use asyncMap",
    );
  });
});
