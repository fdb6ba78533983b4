import type { IncomingMessage, ServerResponse } from "node:http";
import { Readable } from "node:stream";
import { systemClock } from "@quorate/runtime";
import { VirtualClock } from "@quorate/runtime/testing";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { eventsOf } from "../../../src/connectors/sse/connection.ts";
import { sseSource, type SseSourceOptions } from "../../../src/sse.ts";
import { createPipeline, MemorySink, runForTest, type Batch } from "../../../src/index.ts";
import { events, EventServer } from "./event-server.ts";

type Options = Partial<SseSourceOptions<string>>;

function source(url: string, options: Options = {}) {
  return sseSource<string>({ url, decode: ({ data }) => data, retryMs: 0, ...options });
}

async function read(
  url: string,
  options: Options = {},
  positions = new Map<string, unknown>(),
): Promise<{ records: string[]; last: Batch<string> | undefined; invalid: number }> {
  const { signal } = new AbortController();
  const records: string[] = [];
  let last: Batch<string> | undefined;
  const context = { id: "in", subtask: 0, subtasks: 1, positions, signal };
  let invalid = 0;
  for await (const batch of await source(url, options).open(context)) {
    records.push(...batch.records);
    last = batch;
    invalid += batch.dropped?.invalid ?? 0;
  }
  return { records, last, invalid };
}

const LETTERS = ["a", "b", "c", "d", "e", "f", "g", "h", "i", "j"];

/** Replays the events after an ID, and breaks each connection after `perConnection` bytes. */
function letters(perConnection: () => number) {
  return (request: IncomingMessage, response: ServerResponse): void => {
    const after = Number(request.headers["last-event-id"] ?? 0);
    if (after === LETTERS.length) {
      response.writeHead(204).end();
      return;
    }
    const rest = LETTERS.slice(after).map(
      (letter, at) => `id: ${after + at + 1}\ndata: ${letter}\n\n`,
    );
    const bytes = Buffer.from(rest.join(""));
    events(response).write(bytes.subarray(0, perConnection()), () => response.destroy());
  };
}

function* endless(chunk: string): Generator<string> {
  for (;;) yield chunk;
}

describe("sseSource", () => {
  it("sends its headers with every request", async () => {
    const received: unknown[] = [];
    await using server = await EventServer.start((request, response) => {
      received.push(request.headers.authorization);
      if (received.length === 1) events(response).end("id: 1\ndata: a\n\n");
      else response.writeHead(204).end();
    });
    await read(server.url, { headers: { authorization: "Bearer test" } });
    expect(received).toEqual(["Bearer test", "Bearer test"]);
  });

  it("9.2.4: reconnects with the last event ID after the delay in the retry field", async () => {
    await using server = await EventServer.start((_, response) => {
      if (server.requests.length === 1) {
        events(response).end("retry: 1\n\nid: é1\nevent: word\ndata: one\ndata: two\n\n");
      } else response.writeHead(204).end();
    });
    const { records, last } = await read(server.url, { retryMs: 1e9, maxRetryMs: 1e9 });
    expect(records).toEqual(["one\ntwo"]);
    expect(last).toMatchObject({ isLast: true, position: { after: "é1", unmarked: 0 } });
    expect(server.requests).toEqual([undefined, Buffer.from("é1").toString("latin1")]);
  });

  it("9.2.6: an ID without data counts, so the source can resume before its first event", async () => {
    await using server = await EventServer.start((_, response) => {
      const parts = ["retry: 1\nid: 7\n\n", "id: 8\ndata: a\n\nid: 9\n\n:\n\n"];
      const part = parts[server.requests.length - 1];
      if (part) events(response).end(part);
      else response.writeHead(204).end();
    });
    const { records, last } = await read(server.url);
    expect(records).toEqual(["a"]);
    expect(last).toMatchObject({ isLast: true, position: { after: "9", unmarked: 0 } });
    expect(server.requests).toEqual([undefined, "7", "9"]);
  });

  it("9.2.5: lines end with CR, LF or both, whatever the chunk boundaries", async () => {
    const line = fc.constantFrom("id: 1", "id", "id:2", "data: é", "data", "event: e", ":", "", "");
    const limits = { maxEventBytes: 100, maxSilenceMs: 1_000, onRetry: () => {} };
    const connection = { url: "", headers: {}, agent: undefined, ...limits };
    const { signal } = new AbortController();
    const parsed = async (bytes: readonly Buffer[]): Promise<unknown> => {
      const response = Readable.from(bytes, { objectMode: false }) as IncomingMessage;
      const found: unknown[] = [];
      let last: string | undefined;
      for await (const part of eventsOf(response, { ...connection, signal }, systemClock)) {
        found.push(...part.events);
        last = part.lastId ?? last;
      }
      return { found, last };
    };
    await fc.assert(
      fc.property(
        fc.array(line, { maxLength: 12 }),
        fc.constantFrom("\r", "\n", "\r\n"),
        async (lines, end) => {
          const whole = Buffer.from(lines.map((text) => `${text}\n`).join(""));
          const other = Buffer.from(lines.map((text) => `${text}${end}`).join(""));
          const bytes = Array.from(other, (byte) => Buffer.from([byte]));
          expect(await parsed(bytes)).toEqual(await parsed([whole]));
        },
      ),
    );
  });

  it("reads each event once and in order when connections break at any byte", async () => {
    const cut = fc.integer({ min: 16, max: 70 });
    await fc.assert(
      fc.property(fc.array(cut, { minLength: 10, maxLength: 10 }), async (cuts) => {
        await using server = await EventServer.start(
          letters(() => cuts[server.requests.length % 10] as number),
        );
        expect((await read(server.url)).records).toEqual(LETTERS);
      }),
      { numRuns: 20 },
    );
  });

  it("reads exactly once across crashes if the server replays after an ID", async () => {
    for (const at of ["batch", "before-commit"] as const) {
      await using server = await EventServer.start(letters(() => 40));
      const sink = new MemorySink<string>();
      const pipeline = createPipeline();
      pipeline.from(source(server.url, { from: "0" })).to(sink, "out");
      const crashes = [1, 2, 3, 4].map((afterBatches) => ({ afterBatches, at }));
      await runForTest(pipeline, { checkpointEvery: 2, crashes });
      expect(sink.committed).toEqual(LETTERS);
    }
  });

  it("fails with position-lost after events without an ID, unless afterLoss is go-on", async () => {
    await using server = await EventServer.start((_, response) => {
      if (server.requests.length % 2 === 1) events(response).end("id: 1\ndata: a\n\ndata: b\n\n");
      else response.writeHead(204).end();
    });
    await expect(read(server.url)).rejects.toMatchObject({
      code: "position-lost",
      message: expect.stringContaining("1 records had no ID"),
    });
    const position = { after: "1", unmarked: 1 };
    const restarted = read(server.url, {}, new Map([["", position]]));
    await expect(restarted).rejects.toMatchObject({ code: "position-lost" });
    expect(server.requests).toHaveLength(1);
    await read(server.url, { afterLoss: "go-on" });
    const { records, last } = await read(server.url, { afterLoss: "go-on" });
    expect([records, last?.position]).toEqual([["a", "b"], position]);
  });

  it("a restart before the first checkpoint is position-lost unless from is set", async () => {
    await using server = await EventServer.start((_, response) => {
      events(response).write("id: 1\ndata: a\n\n");
    });
    for (const from of [undefined, "0"]) {
      const one = source(server.url, from === undefined ? {} : { from });
      const stop = new AbortController();
      const { signal } = stop;
      const context = { id: "in", subtask: 0, subtasks: 1, positions: new Map(), signal };
      const first = (await one.open(context)) as AsyncGenerator<Batch<string>>;
      await first.next();
      expect((await first.next()).value.records).toEqual(["a"]);
      await first.return(undefined);
      const again = ((await one.open(context)) as AsyncGenerator<Batch<string>>).next();
      if (from) expect((await again).value.position).toEqual({ after: "0", unmarked: 0 });
      else await expect(again).rejects.toMatchObject({ code: "position-lost" });
      stop.abort();
    }
  });

  it("does not retry a 410 or another permanent error response", async () => {
    for (const [status, after, code] of [
      [410, "5", "position-lost"],
      [410, undefined, "unavailable"],
      [404, undefined, "unavailable"],
      [200, undefined, "unavailable"], // No content type.
    ] as const) {
      await using server = await EventServer.start((_, response) => {
        response.writeHead(status).end();
      });
      const positions = new Map(after ? [["", { after, unmarked: 0 }]] : []);
      await expect(read(server.url, {}, positions)).rejects.toMatchObject({ code });
      expect(server.requests).toHaveLength(1);
    }
  });

  it("retries a 503 for retryForMs", async () => {
    await using server = await EventServer.start((_, response) => {
      response.writeHead(server.requests.length < 4 ? 503 : 204).end();
    });
    expect((await read(server.url)).records).toEqual([]);
    expect(server.requests).toHaveLength(4);
    server.requests.length = 0;
    await expect(read(server.url, { retryForMs: 0 })).rejects.toMatchObject({
      code: "unavailable",
      message: expect.stringContaining("503"),
    });
  });

  it("passes an oversized event to onInvalid and continues", async () => {
    const large = [
      `data: ${"x".repeat(2_000)}\n`,
      "data: line\n".repeat(500),
      `data: ${"x".repeat(500_000)}\n`,
    ];
    for (const data of large) {
      await using server = await EventServer.start((_, response) => {
        if (server.requests.length > 1) response.writeHead(204).end();
        else events(response).end(`id: 1\ndata: a\n\nid: 2\n${data}\nid: 3\ndata: c\n\n`);
      });
      const ids: unknown[] = [];
      const { records, invalid } = await read(server.url, {
        maxEventBytes: 1_000,
        onInvalid: (_, { id }) => void ids.push(id),
      });
      expect([records, ids, invalid]).toEqual([["a", "c"], ["2"], 1]);
    }
  });

  it("fails instead of reconnecting when onInvalid throws", async () => {
    await using server = await EventServer.start((_, response) => {
      events(response).end("id: 1\ndata: a\n\n");
    });
    const fail = (): never => {
      throw new TypeError("a bug");
    };
    await expect(read(server.url, { decode: fail, onInvalid: fail })).rejects.toThrow("a bug");
    expect(server.requests).toHaveLength(1);
  });

  it("rejects an event above maxEventBytes without buffering it", async () => {
    for (const chunk of [`data: ${"x".repeat(2_000)}\n\n`, "data: line\n", "x".repeat(100)]) {
      await using server = await EventServer.start((_, response) => {
        Readable.from(endless(chunk)).pipe(events(response));
      });
      await expect(read(server.url, { maxEventBytes: 1_000 })).rejects.toMatchObject({
        code: "invalid-record",
        message: expect.stringContaining("maxEventBytes (1000)"),
      });
    }
  });

  it("applies backpressure to the server while no batch is requested", async () => {
    let written = 0;
    let isFull = (): void => {};
    const full = new Promise<void>((resolve) => (isFull = resolve));
    await using server = await EventServer.start((_, response) => {
      events(response);
      const line = `id: 1\ndata: ${"x".repeat(1_000)}\n\n`;
      const more = (): void => {
        // If a write does not drain within 100 turns, the kernel's buffers are full.
        let turns = 0;
        while (response.write(line)) written++;
        const poll = (): void => {
          if (!response.writableNeedDrain) more();
          else if (++turns < 100) setImmediate(poll);
          else isFull();
        };
        poll();
      };
      more();
    });
    const stop = new AbortController();
    const context = {
      id: "in",
      subtask: 0,
      subtasks: 1,
      positions: new Map(),
      signal: stop.signal,
    };
    const batches = (await source(server.url).open(context)) as AsyncGenerator<Batch<string>>;
    await batches.next();
    const { value } = await batches.next();
    await full;
    expect(value.records.length).toBeLessThan(1_000);
    expect(written).toBeGreaterThan(0);
    stop.abort();
    await batches.return(undefined);
  });

  it("passes invalid events to onInvalid and skips them", async () => {
    await using server = await EventServer.start((_, response) => {
      if (server.requests.length > 1) response.writeHead(204).end();
      else events(response).end("id: 1\ndata: {\n\nid: 2\ndata: 2\n\n");
    });
    const dead: unknown[] = [];
    const { records } = await read(server.url, {
      decode: ({ data }) => JSON.parse(data) as string,
      onInvalid: ({ code }, { id }) => void dead.push([code, id]),
    });
    expect([records, dead]).toEqual([[2], [["invalid-record", "1"]]]);
  });

  it("reconnects after maxSilenceMs without data", async () => {
    const clock = new VirtualClock();
    await using server = await EventServer.start((_, response) => {
      if (server.requests.length > 1) response.writeHead(204).end();
      else events(response).write("id: 1\ndata: a\n\n");
    });
    const stop = new AbortController();
    const { signal } = stop;
    const context = { id: "in", subtask: 0, subtasks: 1, positions: new Map(), signal };
    const one = sseSource<string>(
      { url: server.url, decode: ({ data }) => data, retryMs: 1, maxSilenceMs: 1_000 },
      { clock },
    );
    const batches = (await one.open(context)) as AsyncGenerator<Batch<string>>;
    await batches.next();
    expect((await batches.next()).value.records).toEqual(["a"]);
    const next = batches.next();
    await clock.advance(999);
    expect(server.requests).toHaveLength(1);
    const state = { isDone: false };
    void next.then(() => (state.isDone = true));
    while (!state.isDone) {
      await clock.advance(1);
      await new Promise((resolve) => setImmediate(resolve));
    }
    expect(await next).toMatchObject({ value: { isLast: true } });
    expect(server.requests.slice(0, 2)).toEqual([undefined, "1"]);
  });
});
