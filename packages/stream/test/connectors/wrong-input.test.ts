import { PassThrough, Readable } from "node:stream";
import { MemoryFileSystem } from "@quorate/runtime/testing";
import { freePort } from "@quorate/servers";
import pg from "pg";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { filesSink, filesSource, textLines } from "../../src/files.ts";
import { linesSink, linesSource } from "../../src/lines.ts";
import { postgresSink } from "../../src/postgres.ts";
import { sseSink, sseSource } from "../../src/sse.ts";
import { iterableSource, webSink, writableSink } from "../../src/streams.ts";
import { webSocketSink, webSocketSource } from "../../src/websocket.ts";
import { createPipeline, fromArray, MemorySink, runPipeline } from "../../src/index.ts";
import type { Sink, Source } from "../../src/index.ts";
import { events, EventServer } from "./sse/event-server.ts";

/** Returns the message that the run fails with. */
async function failureOf(source: unknown, sink: unknown): Promise<string> {
  const pipeline = createPipeline();
  pipeline.from(source as Source<never>).to(sink as Sink<never>, "out");
  return runPipeline(pipeline).done.then(
    () => "no failure",
    (error: Error) => error.message,
  );
}

const reading = (source: unknown): Promise<string> => failureOf(source, new MemorySink());
const writing = (sink: unknown, record: unknown): Promise<string> =>
  failureOf(fromArray([record]), sink);

describe("connector errors name their cause and the remedy:", () => {
  it("no server listens, and the URL's secrets are not printed", async () => {
    const port = await freePort();
    const address = `127.0.0.1:${port}`;
    const options = { decode: String, retryForMs: 0, retryMs: 0 };
    for (const [create, scheme] of [
      [sseSource, "http"],
      [webSocketSource, "ws"],
    ] as const) {
      const url = `${scheme}://user:secret@${address}/?token=secret`;
      const message = await reading(create({ ...options, url }));
      expect(message).toContain(
        `cannot read ${scheme}://${address}/: connect ECONNREFUSED ${address}. Start the server`,
      );
      expect(message).not.toContain("secret");
    }
    const pool = new pg.Pool({ host: "127.0.0.1", port });
    expect(await writing(postgresSink(pool, { write: async () => {} }), 1)).toContain(
      `connect ECONNREFUSED ${address}. Start PostgreSQL there, or correct the pool's host and port`,
    );
  });

  it("a source that cannot connect warns once while it retries", async () => {
    const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
    onTestFinished(() => warn.mockRestore());
    const url = `http://127.0.0.1:${await freePort()}/`;
    await reading(sseSource({ url, decode: String, retryMs: 0, retryForMs: 20 }));
    expect(warn).toHaveBeenCalledExactlyOnceWith(
      expect.stringMatching(/ECONNREFUSED.*Retrying for 20 ms$/),
      expect.objectContaining({ code: "QUORATE_SOURCE_RETRY" }),
    );
  });

  it("a WebSocket URL without a scheme", async () => {
    expect(await reading(webSocketSource({ url: "localhost:8080", decode: String }))).toContain(
      "url must be a ws:// or wss:// URL, not localhost:8080",
    );
  });

  it("a server that does not send events", async () => {
    await using server = await EventServer.start(({ url }, response) => {
      if (url === "/page") response.writeHead(200, { "content-type": "text/html" }).end();
      else response.writeHead(url === "/private" ? 401 : 404).end();
    });
    for (const [path, text] of [
      ["page", "200 and text/html, not text/event-stream. Correct the url option"],
      ["private", "401. Pass credentials in the headers option"],
      ["other", "404. Correct the url option"],
    ] as const) {
      const url = `${server.url}${path}`;
      const message = await reading(sseSource({ url, decode: String }));
      expect(message).toContain(`${url} responded with ${text}`);
    }
  });

  it("an event that cannot be decoded", async () => {
    await using server = await EventServer.start((_, response) => {
      events(response).end("id: 7\ndata: no JSON\n\n");
    });
    const decode = ({ data }: { readonly data: string }): unknown => JSON.parse(data);
    expect(await reading(sseSource({ url: server.url, decode }))).toMatch(
      /, event 7: Unexpected token .*\. Fix decode, or set onInvalid to skip such records$/,
    );
  });
});

describe("no sink writes [object Object] or undefined:", () => {
  type Encode = (record: unknown) => string;
  const fileSystem = new MemoryFileSystem();
  it.each<[string, (encode: Encode) => Sink<unknown>]>([
    ["linesSink", (encode) => linesSink(new PassThrough(), encode)],
    ["writableSink", (encode) => writableSink(new PassThrough(), encode)],
    ["filesSink", (encode) => filesSink({ directory: "/out", encode }, { fileSystem })],
    ["sseSink", (encode) => sseSink({ encode })],
    ["webSocketSink", (encode) => webSocketSink({ encode })],
  ])("%s", async (_, create) => {
    for (const encode of [String, (record: unknown) => record, async (record) => record]) {
      for (const record of [{ district: "north" }, [{}], new Map(), undefined]) {
        const sink: Sink<unknown> & { close?(): void } = create(encode as Encode);
        expect(await writing(sink, record)).toMatch(/cannot encode .*\. Fix encode/);
        sink.close?.();
      }
    }
  });

  it("linesSink writes values that have a text form by default", async () => {
    const output = new PassThrough();
    const writer = await linesSink(output).open({ id: "out", subtask: 0, subtasks: 1 });
    await writer.write(["a", 1, 2n, null, ["b", 3], new URL("file:///c")]);
    expect(String(output.read())).toBe("a\n1\n2\nnull\nb,3\nfile:///c\n");
    await expect(writer.write([{}])).rejects.toThrow("use JSON.stringify");
  });
});

describe("connectors reject wrong arguments immediately:", () => {
  const files = { directory: "in", format: textLines() };
  const url = "http://127.0.0.1:1/";
  const wrong = (value: unknown): never => value as never;
  const write = async (): Promise<void> => {};
  it.each<[string, () => unknown]>([
    ["filesSource takes an options object", () => filesSource(wrong("in"))],
    ['unknown option "path"', () => filesSource(wrong({ path: "in", format: textLines() }))],
    ["format must be a format", () => filesSource({ ...files, format: wrong(textLines) })],
    ["follow must be true or false", () => filesSource({ ...files, follow: wrong("true") })],
    ["matches must be a function", () => filesSource({ ...files, matches: wrong("*.csv") })],
    ["maxOpenFiles must be", () => filesSource({ ...files, maxOpenFiles: 0 })],
    ["encode must be a function", () => filesSink(wrong({ directory: "out" }))],
    ["bytes must be a readable stream", () => linesSource(wrong("in.txt"))],
    ["format must be", () => linesSource(Readable.from([]), wrong({}))],
    ["writable must be a Writable", () => linesSink(wrong("out.txt"))],
    ["afterLoss must be", () => iterableSource([], { afterLoss: wrong("continue") })],
    ["stream must be a WritableStream", () => webSink(wrong(new PassThrough()))],
    ["retryMs must be", () => sseSource({ url, decode: String, retryMs: wrong("1000") })],
    ["decode must be a function", () => webSocketSource(wrong({ url }))],
    ["replayBytes must be", () => sseSink({ replayBytes: NaN })],
    ["pool must be a pg.Pool, not a string", () => postgresSink(wrong("postgres://"), { write })],
    ["write must be a function", () => postgresSink(new pg.Pool(), wrong({}))],
    ["guarantee must be", () => postgresSink(new pg.Pool(), { write, guarantee: wrong("once") })],
  ])("%s", (message, create) => {
    expect(create).toThrow(message);
  });
});
