import { EventEmitter, on, once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { PassThrough } from "node:stream";
import { setImmediate } from "node:timers/promises";
import { VirtualClock } from "@quorate/runtime/testing";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { WebSocketServer } from "ws";
import { createPipeline, MemorySink, runPipeline, type Source } from "../../src/index.ts";
import { linesSource } from "../../src/lines.ts";
import { sseSource } from "../../src/sse.ts";
import { iterableSource } from "../../src/streams.ts";
import { webSocketSource } from "../../src/websocket.ts";
import { runSubtasks } from "../run/in-one-thread.ts";

/** Starts a server that sends one message in each turn of the event loop. Returns its address. */
async function serve(): Promise<string> {
  const closed = new AbortController();
  const sendAll = async (send: () => void): Promise<void> => {
    for (; !closed.signal.aborted; await setImmediate()) send();
  };
  const http = createServer((_, response) => {
    response.writeHead(200, { "content-type": "text/event-stream" });
    void sendAll(() => response.write("data: a\n\n".repeat(20)));
  });
  new WebSocketServer({ server: http }).on("connection", (socket) => {
    void sendAll(() => socket.send("a"));
  });
  await once(http.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => (closed.abort(), void http.close()));
  return `127.0.0.1:${(http.address() as AddressInfo).port}`;
}

function* endless<T>(next: () => T): Generator<T> {
  for (;;) yield next();
}

async function* endlessAsync<T>(next: () => T): AsyncGenerator<T> {
  yield* endless(next);
}

/** Each source calls `take` for a record that it takes. */
const SOURCES: Record<string, (take: () => number) => Source<unknown> | Promise<Source<unknown>>> =
  {
    "an iterable": (take) => iterableSource(endless(take)),
    "an async iterable": (take) => iterableSource(endlessAsync(take)),
    lines: (take) => linesSource(endlessAsync(() => `${take()}\n${take()}\n`)),
    "a WebSocket": async (decode) => webSocketSource({ url: `ws://${await serve()}`, decode }),
    "events without IDs": async (decode) => sseSource({ url: `http://${await serve()}`, decode }),
  };

describe("stop()", () => {
  describe.each(Object.entries(SOURCES))("processes every record taken from %s", (_, create) => {
    it.each([1, 2])("in %i subtasks, with calls in flight", async (subtasks) => {
      let taken = 0;
      const sink = new MemorySink<number>();
      const pipeline = createPipeline()
        .from(await create(() => ++taken))
        .asyncMap(async (record) => {
          if (Number(record) === 50) void run.stop();
          return setImmediate(Number(record));
        })
        .keyBy(() => 0)
        .reduce((_before, record) => record)
        .to(sink, "out");
      const run = runSubtasks(pipeline, subtasks, {});
      expect(await run.done).toBe("stopped");
      expect(sink.committed).toEqual(Array.from({ length: taken }, (_value, at) => at + 1));
    });
  });

  it.each<[string, (signal: AbortSignal) => Source<unknown>]>([
    ["an iterable", (signal) => iterableSource(on(new EventEmitter(), "order", { signal }))],
    ["a stream", (signal) => linesSource(new PassThrough({ signal }))],
  ])("succeeds if the program then aborts %s", async (_, create) => {
    const closed = new AbortController();
    const pipeline = createPipeline().from(create(closed.signal)).to(new MemorySink(), "out");
    const run = runPipeline(pipeline, { checkpointIntervalMs: 3_600_000 });
    await expect.poll(() => run.savepoint({ write: async () => {} }).then(() => true)).toBe(true);
    await setImmediate();
    const stopped = run.stop();
    closed.abort();
    expect(await stopped).toBe("stopped");
  });

  it("reports half a line, and a value that arrives after it", async () => {
    const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
    onTestFinished(() => warn.mockRestore());
    const rest = Promise.withResolvers<string>();
    async function* chunks(): AsyncGenerator<string> {
      yield "a whole line\nhalf";
      yield await rest.promise;
    }
    const lines = createPipeline()
      .from(linesSource(chunks()))
      .map(() => void run.stop());
    const run = runPipeline(lines.to(new MemorySink(), "out"));
    await run.done;
    expect(run.dropped.skipped).toBe(1);
    rest.resolve(" a line\n");
    await expect.poll(() => warn.mock.lastCall?.[0]).toContain("yielded after stop()");
  });

  it("rejects with the number of lost records after stopTimeoutMs", async () => {
    const clock = new VirtualClock();
    const called = Promise.withResolvers<void>();
    const calls = createPipeline()
      .from(iterableSource([1, 2, 3]))
      .asyncMap(() => (called.resolve(), new Promise(() => {})));
    const run = runPipeline(calls.to(new MemorySink(), "out"), { clock, stopTimeoutMs: 10 });
    await called.promise;
    await setImmediate();
    const stopped = run.stop().catch((error: Error) => error.message);
    await clock.advance(10);
    expect(await stopped).toContain("3 records of source-0");
  });
});
