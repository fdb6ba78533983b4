import { once } from "node:events";
import { get, type IncomingMessage } from "node:http";
import { VirtualClock } from "@quorate/runtime/testing";
import { describe, expect, it } from "vitest";
import { sseSink, type SseSink, sseSource } from "../../../src/sse.ts";
import {
  type Batch,
  createPipeline,
  fromArray,
  memoryCheckpoints,
  runForTest,
  runPipeline,
  type SinkWriter,
} from "../../../src/index.ts";
import { EventServer } from "./event-server.ts";

const context = { id: "out", subtask: 0, subtasks: 1 };

async function subscribe(url: string, after?: string): Promise<IncomingMessage> {
  const headers = after === undefined ? {} : { "last-event-id": after };
  const request = get(url, { headers, agent: false });
  const [response] = (await once(request, "response")) as [IncomingMessage];
  response.setEncoding("utf8");
  return response;
}

/** Reads up to and including `end`, and leaves the response open. */
async function until(response: IncomingMessage, end: string): Promise<string> {
  let text = "";
  while (!text.endsWith(end)) {
    const chunk = response.read() as string | null;
    if (chunk === null) await once(response, "readable");
    else text += chunk;
  }
  return text;
}

async function commit<T>(writer: SinkWriter<T>, records: readonly T[], id = 1): Promise<unknown> {
  await writer.write(records);
  const transaction = await writer.prepare(id);
  await writer.commit(transaction);
  return transaction;
}

async function startSink<T>(
  sink: SseSink<T>,
  transactions: unknown[] = [],
): Promise<SinkWriter<T>> {
  await sink.recover(context, transactions);
  return sink.open(context);
}

/** Advances the clock until `work` settles, for at most an hour, and lets the event loop run. */
async function settled<T>(clock: VirtualClock, work: Promise<T>): Promise<T> {
  const state = { isDone: false };
  const end = (): void => void (state.isDone = true);
  work.then(end, end);
  while (!state.isDone && clock.now() < 3_600_000) {
    await clock.advance(100);
    await new Promise((resolve) => setImmediate(resolve));
  }
  return work;
}

function ids(text: string): string[] {
  return [...text.matchAll(/^id: (.*)$/gm)].map(([, id]) => id as string);
}

describe("sseSink", () => {
  it("sends events once, when their checkpoint is first committed", async () => {
    await using sink = sseSink<string>({ encode: (data) => ({ event: "word", data }) });
    await using server = await EventServer.start(sink.handle);
    const writer = await startSink(sink);
    const client = await subscribe(server.url);
    await until(client, "\n\n");
    await writer.write(["a\nb"]);
    const transaction = await writer.prepare(1);
    await writer.write(["not yet"]);
    expect(client.read()).toBeNull();
    await writer.commit(transaction);
    await writer.commit(transaction);
    await commit(writer, ["end"], 2);
    const text = await until(client, "data: end\n\n");
    expect(text.replaceAll(/^id: .*\n/gm, "")).toBe(
      "event: word\ndata: a\ndata: b\n\nevent: word\ndata: not yet\n\nevent: word\ndata: end\n\n",
    );
  });

  it("a client that reconnects with Last-Event-ID receives exactly the events it missed", async () => {
    await using sink = sseSink<number>();
    await using server = await EventServer.start(sink.handle);
    const writer = await startSink(sink);
    const client = await subscribe(server.url);
    const [start] = ids(await until(client, "\n\n"));
    await commit(writer, [1, 2, 3]);
    const [first, second] = ids(await until(client, "data: 3\n\n"));
    client.destroy();
    await commit(writer, [4], 2);
    for (const [after, numbers] of [
      [start, [1, 2, 3, 4]],
      [first, [2, 3, 4]],
      [second, [3, 4]],
    ] as const) {
      const text = await until(await subscribe(server.url, after), "data: 4\n\n");
      expect([...text.matchAll(/^data: (.*)$/gm)].map(([, data]) => Number(data))).toEqual(numbers);
    }
  });

  it("the last checkpoint's events keep their IDs after a process restart", async () => {
    let stored: unknown;
    let last = "";
    {
      await using sink = sseSink<number>();
      await using server = await EventServer.start(sink.handle);
      const writer = await startSink(sink);
      const client = await subscribe(server.url);
      await until(client, "\n\n");
      await commit(writer, [1, 2]);
      last = ids(await until(client, "data: 2\n\n"))[1] as string;
      await writer.write([3]);
      stored = structuredClone(await writer.prepare(2)); // The process dies before the commit.
    }
    await using sink = sseSink<number>();
    await using server = await EventServer.start(sink.handle);
    expect((await subscribe(server.url, last)).statusCode).toBe(503);
    const writer = await startSink(sink, [stored]);
    const client = await subscribe(server.url, last);
    expect(await until(client, "data: 3\n\n")).not.toContain("data: 2");
    await commit(writer, [4], 3);
    await until(client, "data: 4\n\n");
    // An ID before the last checkpoint, one of another run, and a malformed one.
    const [run, number] = last.split(".") as [string, string];
    for (const late of [`${run}.${Number(number) - 1}`, "another.1", "nonsense"]) {
      expect((await subscribe(server.url, late)).statusCode).toBe(410);
    }
    expect(sink.counts).toMatchObject({ lateClients: 3, refusedClients: 1 });
  });

  it("disconnects a client that is replayBytes behind, and the others receive everything", async () => {
    await using sink = sseSink<string>({ replayBytes: 400_000, encode: (text) => text });
    await using server = await EventServer.start(sink.handle);
    const writer = await startSink(sink);
    const slow = await subscribe(server.url);
    await once(slow, "readable");
    slow.pause();
    const cut = new Promise((resolve) => slow.on("close", resolve));
    slow.on("error", () => {});
    const quick = await subscribe(server.url);
    let received = 0;
    let committed = 0;
    let isAll = (): void => {};
    quick.on("data", (text: string) => {
      received += text.replaceAll(/[^X]/g, "").length;
      if (received === committed) isAll();
    });
    while (sink.counts.slowClients === 0) {
      const all = new Promise<void>((resolve) => (isAll = resolve));
      const ten = Array.from({ length: 10 }, () => "X".repeat(10_000));
      committed += 10 * 10_000;
      await commit(writer, ten);
      await all;
    }
    slow.resume();
    await cut;
    expect(received).toBe(committed);
    expect(sink.counts).toMatchObject({ clients: 1, slowClients: 1 });
    quick.destroy();
  });

  describe("more than half of replayBytes between two checkpoints", () => {
    const hundreds = { replayBytes: 200, encode: (text: string) => text };
    const large = Array.from({ length: 50 }, (_, at) => String(at).padEnd(100, "."));
    const dataOf = (text: string): string[] =>
      [...text.matchAll(/^data: (.*)$/gm)].map(([, data]) => data as string);

    it("delays each write longer until the next checkpoint", async () => {
      const clock = new VirtualClock();
      await using sink = sseSink<string>(hundreds, { clock });
      const writer = await startSink(sink);
      const pausesMs: number[] = [];
      const write = async (): Promise<void> => {
        const beforeMs = clock.now();
        await clock.until(Promise.resolve(writer.write(["x".repeat(100)])));
        pausesMs.push(clock.now() - beforeMs);
      };
      while (clock.now() < 30_000) await write();
      expect(pausesMs).toHaveLength(21);
      expect(pausesMs.slice(0, 2)).toEqual([10, 10]);
      expect(pausesMs.at(-1)).toBeLessThanOrEqual(clock.now() / 2);
      await writer.commit(await writer.prepare(1));
      await write();
      expect(pausesMs.at(-1)).toBe(10);
    });

    it("delivers each event once, also to reconnecting clients and after a crash", async () => {
      let stored: unknown;
      let start = "";
      {
        await using sink = sseSink<string>(hundreds);
        await using server = await EventServer.start(sink.handle);
        const writer = await startSink(sink);
        const client = await subscribe(server.url);
        start = ids(await until(client, "\n\n"))[0] as string;
        await writer.write(large);
        expect(client.read()).toBeNull();
        stored = structuredClone(await writer.prepare(1));
        await writer.commit(stored);
        await commit(writer, ["end"], 2);
        expect(dataOf(await until(client, "data: end\n\n"))).toEqual([...large, "end"]);
        const again = await until(await subscribe(server.url, start), "data: end\n\n");
        expect(dataOf(again)).toEqual([...large, "end"]);
      }
      await using sink = sseSink<string>(hundreds);
      await using server = await EventServer.start(sink.handle);
      await commit(await startSink(sink, [stored]), ["end"], 2);
      const after = await until(await subscribe(server.url, start), "data: end\n\n");
      expect(dataOf(after)).toEqual([...large, "end"]);
    });

    it("shrinks the retained events with each checkpoint, down to replayBytes", async () => {
      await using sink = sseSink<string>(hundreds);
      await using server = await EventServer.start(sink.handle);
      const writer = await startSink(sink);
      const [start] = ids(await until(await subscribe(server.url), "\n\n"));
      await commit(writer, large);
      const isRetained = async (): Promise<boolean> => {
        const response = await subscribe(server.url, start);
        response.destroy();
        return response.statusCode === 200;
      };
      let checkpoints = 1;
      for (; await isRetained(); checkpoints++) await commit(writer, [], checkpoints + 1);
      // The limit starts at twice the size of 50 events, and shrinks by 100 bytes per checkpoint.
      expect(checkpoints).toBeGreaterThan(50);
      expect(checkpoints).toBeLessThan(70);
    });

    it("delivers all events over several checkpoints, without a restart", async () => {
      const clock = new VirtualClock();
      await using sink = sseSink<string>(hundreds, { clock });
      await using server = await EventServer.start(sink.handle);
      await startSink(sink);
      const client = await subscribe(server.url);
      await until(client, "\n\n");
      const pipeline = createPipeline();
      pipeline.from(fromArray([...large, "end"], { batchSize: 1 })).to(sink, "out");
      const run = runPipeline(pipeline, { clock, checkpointIntervalMs: 100 });
      expect(await settled(clock, run.done)).toBe("finished");
      expect((await run.metrics()).checkpoints.completed).toBeGreaterThan(3);
      expect(dataOf(await until(client, "data: end\n\n"))).toEqual([...large, "end"]);
    });

    it("fails without a restart if there is no checkpoint for 10 minutes", async () => {
      const clock = new VirtualClock();
      await using sink = sseSink<string>({ replayBytes: 200 }, { clock });
      const pipeline = createPipeline();
      pipeline.from(fromArray(large, { batchSize: 1 })).to(sink, "out");
      const restarts: string[] = [];
      const run = runPipeline(pipeline, {
        clock,
        checkpoints: memoryCheckpoints(),
        checkpointIntervalMs: Infinity,
        onRestart: (error) => restarts.push((error as Error).message),
      });
      const failed = expect(run.done).rejects.toMatchObject({
        message: expect.stringContaining("Lower checkpointIntervalMs, or raise replayBytes"),
      });
      await settled(clock, failed);
      expect(restarts).toEqual([]);
    });
  });

  it("recovers the events of several uncommitted checkpoints", async () => {
    await using first = sseSink<string>({ encode: (text) => text });
    const writer = await startSink(first);
    await writer.write(["a"]);
    const transactions = [await writer.prepare(1)];
    await writer.write(["b"]);
    transactions.push(await writer.prepare(2));
    await using sink = sseSink<string>({ encode: (text) => text });
    await using server = await EventServer.start(sink.handle);
    await commit(await startSink(sink, transactions), ["end"], 3);
    const { run } = transactions[0] as { readonly run: string };
    const text = await until(await subscribe(server.url, `${run}.0`), "data: end\n\n");
    expect([...text.matchAll(/^data: (.*)$/gm)].map(([, data]) => data)).toEqual(["a", "b", "end"]);
  });

  it("stop sends a slow client its remaining events, and rejects new clients", async () => {
    const sink = sseSink<string>({ encode: (text) => text }, { clock: new VirtualClock() });
    await using server = await EventServer.start(sink.handle);
    const writer = await startSink(sink);
    const client = await subscribe(server.url);
    await commit(writer, [...Array.from({ length: 20 }, () => "x".repeat(100_000)), "end"]);
    const stopped = sink.stop();
    expect((await client.toArray()).join("").endsWith("data: end\n\n")).toBe(true);
    await stopped;
    expect((await subscribe(server.url)).statusCode).toBe(503);
  });

  it("rejects more than one subtask", async () => {
    await using sink = sseSink<string>();
    await startSink(sink);
    expect(() => sink.open({ ...context, subtasks: 2 })).toThrow(/one subtask/);
  });

  it("9.2.7: sends comments as heartbeats, and responds with 503 at maxClients", async () => {
    const clock = new VirtualClock();
    await using sink = sseSink<string>({ heartbeatMs: 5_000, maxClients: 1 }, { clock });
    await using server = await EventServer.start(sink.handle);
    await startSink(sink);
    const client = await subscribe(server.url);
    await until(client, "\n\n");
    expect((await subscribe(server.url)).statusCode).toBe(503);
    await clock.advance(5_000);
    expect(await until(client, "\n\n")).toBe(":\n\n");
    client.destroy();
  });

  it("sseSource loses nothing if the connection breaks before its first event", async () => {
    await using sink = sseSink<string>({ encode: (text) => text, retryMs: 1 });
    let isAway = false;
    let onRequest = (): void => {};
    await using server = await EventServer.start((request, response) => {
      if (isAway) response.writeHead(503).end();
      else sink.handle(request, response);
      onRequest();
    });
    const requested = (): Promise<void> => new Promise((resolve) => (onRequest = resolve));
    const writer = await startSink(sink);
    const stop = new AbortController();
    const source = sseSource({ url: server.url, decode: ({ data }) => data, retryMs: 1 });
    const place = { id: "in", subtask: 0, subtasks: 1, positions: new Map() };
    const reader = await source.open({ ...place, signal: stop.signal });
    const batches = (reader as AsyncIterable<Batch<string>>)[Symbol.asyncIterator]();
    await batches.next();
    // The initial ID has arrived, without an event.
    expect(await batches.next()).toMatchObject({ value: { records: [] } });
    isAway = true;
    const next = batches.next();
    const again = requested();
    server.server.closeAllConnections();
    await again;
    await commit(writer, ["meanwhile"]);
    isAway = false;
    expect((await next).value.records).toEqual(["meanwhile"]);
    stop.abort();
    await batches.return?.(undefined);
  });

  it("sseSource receives each record once despite crashes and a broken connection", async () => {
    const input = Array.from({ length: 40 }, (_, at) => at);
    for (const at of ["batch", "before-commit"] as const) {
      await using sink = sseSink<number>();
      await using server = await EventServer.start(sink.handle);
      const pipeline = createPipeline();
      pipeline.from(fromArray(input, { batchSize: 5 })).to(sink, "out");
      await startSink(sink);
      const stop = new AbortController();
      const source = sseSource({
        url: server.url,
        decode: ({ data }) => Number(data),
        retryMs: 1,
      });
      const reader = await source.open({
        id: "in",
        subtask: 0,
        subtasks: 1,
        positions: new Map(),
        signal: stop.signal,
      });
      const batches = (reader as AsyncIterable<{ records: readonly number[] }>)[
        Symbol.asyncIterator
      ]();
      await batches.next();
      const next = batches.next();
      while (sink.counts.clients === 0) await new Promise((resolve) => setImmediate(resolve));
      const crashes = [3, 2, 2].map((afterBatches) => ({ afterBatches, at }));
      await runForTest(pipeline, { checkpointEvery: 2, crashes });
      const received = [...(await next).value.records] as number[];
      server.server.closeAllConnections();
      while (received.length < input.length) {
        received.push(...((await batches.next()).value.records as number[]));
      }
      expect(received).toEqual(input);
      stop.abort();
      await batches.return?.(undefined);
    }
  });
});
