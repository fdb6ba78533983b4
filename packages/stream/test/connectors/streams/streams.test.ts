import { spawn } from "node:child_process";
import { EventEmitter, on, once } from "node:events";
import { createServer, request } from "node:http";
import { join } from "node:path";
import { PassThrough, Readable, Writable } from "node:stream";
import * as fc from "fast-check";
import { describe, expect, it, vi } from "vitest";
import { jsonLines, linesSource } from "../../../src/lines.ts";
import { iterableSource, webSink, writableSink } from "../../../src/streams.ts";
import {
  type Batch,
  createPipeline,
  MemorySink,
  runForTest,
  runPipeline,
  type Source,
} from "../../../src/index.ts";

const context = { id: "in", subtask: 0, subtasks: 1 };

async function read<T>(source: Source<T>, positions = new Map<string, unknown>()): Promise<T[]> {
  const { signal } = new AbortController();
  const records: T[] = [];
  for await (const batch of await source.open({ ...context, positions, signal })) {
    records.push(...batch.records);
  }
  return records;
}

describe("iterableSource", () => {
  it("reads iterables, Node streams and web streams to their ends", async () => {
    const values = [1, 2, 3];
    expect(await read(iterableSource(values))).toEqual(values);
    expect(await read(iterableSource(Readable.from(values)))).toEqual(values);
    expect(await read(iterableSource(Readable.toWeb(Readable.from(values))))).toEqual(values);
  });

  it("is a source of a pipeline", async () => {
    const sink = new MemorySink<number>();
    const pipeline = createPipeline();
    pipeline
      .from(iterableSource(Readable.from([1, 2, 3])))
      .map((value) => 2 * value)
      .to(sink, "out");
    await runForTest(pipeline);
    expect(sink.committed).toEqual([2, 4, 6]);
  });

  it("reads at most maxChunks ahead", async () => {
    let produced = 0;
    async function* endless(): AsyncGenerator<number> {
      for (;;) yield produced++;
    }
    const stop = new AbortController();
    const source = iterableSource(endless(), { maxChunks: 10 });
    const place = { ...context, positions: new Map(), signal: stop.signal };
    const batches = (await source.open(place)) as AsyncGenerator<{ records: readonly number[] }>;
    await batches.next();
    let taken = 0;
    for (let turn = 0; turn < 5; turn++) {
      taken += (await batches.next()).value.records.length;
      await new Promise((resolve) => setImmediate(resolve));
      expect(produced - taken).toBeLessThanOrEqual(11);
    }
    stop.abort();
    await batches.return?.(undefined);
  });

  it("a restart that loses records is position-lost unless afterLoss is go-on", async () => {
    for (const afterLoss of ["fail", "go-on"] as const) {
      const source = iterableSource<string>(Readable.from(["a", "b"]), { afterLoss });
      expect(await read(source)).toEqual(["a", "b"]);
      const again = read(source, new Map([["", 1]]));
      if (afterLoss === "fail")
        await expect(again).rejects.toMatchObject({ code: "position-lost" });
      else expect(await again).toEqual([]);
    }
  });

  it("a restart before the first checkpoint is position-lost too", async () => {
    const source = iterableSource(["a"]);
    await read(source);
    await expect(read(source)).rejects.toMatchObject({ code: "position-lost" });
  });

  it("rethrows the stream's error", async () => {
    async function* broken(): AsyncGenerator<number> {
      yield 1;
      throw new Error("the line is cut");
    }
    await expect(read(iterableSource(broken()))).rejects.toThrow("the line is cut");
  });
});

describe("the end of a run", () => {
  /** Starts a run, and returns when a record has reached `onRecord`. */
  async function started(source: Source<unknown>, onRecord = (): void => {}) {
    const { promise, resolve } = Promise.withResolvers<void>();
    const pipeline = createPipeline();
    pipeline
      .from(source)
      .map((record) => (resolve(), onRecord(), record))
      .to(new MemorySink(), "out");
    const run = runPipeline(pipeline);
    await Promise.race([promise, run.done]);
    return run;
  }

  /** Inputs that deliver one line and then stay quiet. Each calls `onClosed` when it is closed. */
  const inputs: Record<string, (onClosed: () => void) => AsyncIterable<string>> = {
    "a Node.js stream": (onClosed) => {
      const stream = new PassThrough().on("close", onClosed);
      stream.write("1\n[2");
      return stream;
    },
    "a web stream": (cancel) =>
      new ReadableStream({ start: (controller) => controller.enqueue("1\n[2"), cancel }),
    "an iterator": (onClosed) => {
      const emitter = new EventEmitter();
      const events = on(emitter, "line");
      emitter.emit("line");
      return {
        [Symbol.asyncIterator]: () => ({
          next: async () => ({ ...(await events.next()), value: "1\n[2" }),
          return: () => (onClosed(), events.return!()),
        }),
      };
    },
  };

  it.each(Object.keys(inputs))("closes %s during a read, without its half line", async (name) => {
    const onInvalid = vi.fn<() => void>();
    const lines = (input: AsyncIterable<string>) =>
      linesSource(input, { format: jsonLines(), onInvalid });
    for (const sourceOf of [iterableSource, lines]) {
      const closed = Promise.withResolvers<void>();
      const source = sourceOf(inputs[name]!(() => closed.resolve()));
      expect(await (await started(source)).stop()).toBe("stopped");
      await closed.promise;
      await expect(started(source)).rejects.toThrow("was closed when an earlier run ended");
    }
    expect(onInvalid).not.toHaveBeenCalled();
  });

  it("leaves the connection of an unfinished upload open for the response", async () => {
    await using server = createServer((upload, response) => {
      void started(linesSource(upload))
        .then((run) => run.stop())
        .then((end) => response.end(end));
    }).listen(0, "127.0.0.1");
    await once(server, "listening");
    const { port } = server.address() as { port: number };
    const client = request({ host: "127.0.0.1", port, method: "POST", agent: false });
    client.write("1\n");
    const [response] = await once(client, "response");
    expect((await response.toArray()).join("")).toBe("stopped");
    client.destroy();
  });

  it("leaves a web stream unlocked, whether or not the stream has ended", async () => {
    const ended = ReadableStream.from(["1\n"]);
    await (
      await started(iterableSource(ended))
    ).done;
    const open = inputs["a web stream"]!(() => {}) as ReadableStream;
    await (await started(iterableSource(open))).stop();
    await expect.poll(() => [ended.locked, open.locked]).toEqual([false, false]);
  });

  it("closes an endless generator after a failure too", async () => {
    let isClosed = false;
    function* endless(): Generator<number> {
      try {
        for (;;) yield 1;
      } finally {
        isClosed = true;
      }
    }
    const run = await started(iterableSource(endless()), () => {
      throw new Error("a bug");
    });
    await expect(run.done).rejects.toMatchObject({ name: "StreamError" });
    expect(isClosed).toBe(true);
  });
});

describe("linesSource", () => {
  it("reads the same lines whatever the chunk boundaries", async () => {
    const line = fc
      .string({ unit: "grapheme", maxLength: 6 })
      .filter((text) => !/[\r\n]/.test(text));
    await fc.assert(
      fc.property(
        fc.array(line, { maxLength: 8 }),
        fc.array(fc.nat(60), { maxLength: 8 }),
        async (lines, cuts) => {
          const bytes = Buffer.from(lines.map((one) => `${one}\r\n`).join(""));
          const places = [0, ...cuts.map((cut) => cut % (bytes.length + 1)), bytes.length];
          const sorted = places.toSorted((a, b) => a - b);
          const chunks = sorted.slice(1).map((to, at) => bytes.subarray(sorted[at], to));
          expect(await read(linesSource(Readable.from(chunks)))).toEqual(lines);
        },
      ),
    );
  });

  it("rejects an endless line without buffering it", async () => {
    let chunks = 0;
    async function* endless(): AsyncGenerator<Buffer> {
      for (;;) {
        chunks++;
        yield Buffer.alloc(1_000, "x");
      }
    }
    const options = { format: jsonLines(), maxRecordBytes: 10_000, maxChunks: 1 };
    await expect(read(linesSource(endless(), options))).rejects.toMatchObject({
      code: "invalid-record",
      message: expect.stringContaining("maxRecordBytes"),
    });
    // The bytes needed to detect the encoding, plus one record.
    expect(chunks).toBeLessThan(80);
  });

  it("passes invalid lines to onInvalid, skips them and counts them", async () => {
    const dead: string[] = [];
    const onInvalid = (_: unknown, line: string): void => void dead.push(line);
    const source = linesSource(Readable.from(['{"a":1}\n{\n\n2']), {
      format: jsonLines(),
      onInvalid,
    });
    const place = { ...context, positions: new Map(), signal: new AbortController().signal };
    const batches: Batch<unknown>[] = [];
    for await (const batch of await source.open(place)) batches.push(batch);
    expect(batches.flatMap(({ records }) => records)).toEqual([{ a: 1 }, 2]);
    expect(batches.flatMap(({ dropped }) => dropped?.invalid ?? [])).toEqual([1]);
    expect(dead).toEqual(["{"]);
  });
});

describe("stream sinks", () => {
  it("writableSink waits until a slow stream has written all records in order", async () => {
    const written: unknown[] = [];
    let open = 0;
    const slow = new Writable({
      objectMode: true,
      highWaterMark: 2,
      write: (chunk, _, done) => {
        expect(++open).toBe(1);
        setImmediate(() => {
          open--;
          written.push(chunk);
          done();
        });
      },
    });
    const writer = await writableSink<number>(slow, (value) => value).open(context);
    await writer.write([1, 2, 3, 4, 5]);
    expect(written).toEqual([1, 2, 3, 4, 5]);
  });

  it("webSink writes in order, and fails with unavailable if the stream fails", async () => {
    const written: number[] = [];
    const stream = new WritableStream<number>({
      write: async (chunk) => {
        await new Promise((resolve) => setImmediate(resolve));
        written.push(chunk);
      },
    });
    const writer = await webSink(stream).open(context);
    await writer.write([1, 2]);
    await writer.write([3]);
    expect(written).toEqual([1, 2, 3]);
    const broken = new WritableStream({ write: () => Promise.reject(new Error("full")) });
    const failing = await webSink(broken).open(context);
    await expect(failing.write([1])).rejects.toMatchObject({ code: "unavailable" });
  });

  it("a closed pipe fails the sink with its EPIPE, and does not crash the process", async () => {
    const source = ["--conditions=@quorate/source"];
    const program = join(import.meta.dirname, "endless-program.ts");
    const child = spawn(process.execPath, [...source, program]);
    await once(child.stdout, "data");
    let stderr = "";
    child.stderr.on("data", (chunk: Buffer) => (stderr += chunk.toString()));
    child.stdout.destroy();
    const [code] = (await once(child, "close")) as [number];
    expect([code, stderr]).toEqual([0, "unavailable EPIPE\n"]);
  });
});
