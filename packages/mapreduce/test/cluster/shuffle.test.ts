import { buffer } from "node:stream/consumers";
import { crc32 } from "node:zlib";
import { systemClock } from "@quorate/runtime";
import { VirtualClock } from "@quorate/runtime/testing";
import { createMemoryNetwork, type Transport, type TransportStream } from "@quorate/transport";
import { describe, expect, test, vi } from "vitest";
import {
  FetchError,
  fetchSegments,
  type FetchDependencies,
} from "../../src/cluster/fetch-segments.ts";
import { LiveWorkers } from "../../src/cluster/live-workers.ts";
import { MapOutputs } from "../../src/cluster/map-outputs.ts";
import { SEGMENTS, type SegmentsRequest } from "../../src/cluster/protocol.ts";
import { encodeWithLength } from "../../src/cluster/stream-reader.ts";
import { validatedWorker } from "../../src/cluster/worker-options.ts";
import type { Segment } from "../../src/sort/run-format.ts";
import { MemoryDisk } from "../../src/testing/index.ts";
import type { AttemptId } from "../../src/tracker/index.ts";

const PARTITION = 3;

/** Two workers: one has map output, the other fetches it. */
class TwoWorkers {
  readonly disks: { readonly from: MemoryDisk; readonly to: MemoryDisk } = {
    from: new MemoryDisk(),
    to: new MemoryDisk(),
  };
  readonly outputs: MapOutputs = new MapOutputs(this.disks.from, new VirtualClock(), 1_000);
  readonly #network = createMemoryNetwork();
  readonly alive: LiveWorkers = new LiveWorkers();
  #fetches = 0;
  from!: Transport;
  to!: Transport;

  static async start(): Promise<TwoWorkers> {
    const workers = new TwoWorkers();
    workers.from = workers.#network.transport("from");
    workers.to = workers.#network.transport("to");
    await Promise.all([workers.from.start(), workers.to.start()]);
    workers.disks.from.makeDirectory("/w");
    workers.alive.update(["from#1", "from#2", "to#1"]);
    return workers;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([this.from.stop(), this.to.stop()]);
  }

  serve(): void {
    this.from.onStream(SEGMENTS, (_from, stream) => this.outputs.serve(isFirstIncarnation, stream));
  }

  /** Adds map output of two spills, surrounded by data of other partitions. */
  add(task: number, contents: readonly Uint8Array[]): AttemptId {
    const attempt = { kind: "map", task, attempt: 0 } as const;
    const file = `/w/${task}`;
    const writer = this.disks.from.create(file);
    writer.append(new Uint8Array(7));
    let position = 7;
    const segments = contents.flatMap((bytes) => {
      writer.append(bytes);
      const size = { bytes: bytes.length, blockBytes: bytes.length, records: 1 };
      const segment = { file, partition: PARTITION, position, ...size, crc32: crc32(bytes) };
      position += bytes.length;
      return [segment, { ...segment, partition: PARTITION + 1 }];
    });
    writer.close();
    this.outputs.add(attempt, segments);
    return attempt;
  }

  fetch(
    attempts: readonly AttemptId[],
    worker = "from#1",
    signal?: AbortSignal,
    clock = systemClock,
  ) {
    const settings = validatedWorker(
      {
        masters: ["m"],
        directory: "/w",
        fetchRetryDelayMs: 1,
        fetchAttempts: 3,
        fetchTimeoutMs: 9_000,
      },
      "to",
    );
    const dependencies: FetchDependencies = {
      worker: "to#1",
      of: { job: "job", step: 0 },
      settings,
      transport: this.to,
      clock,
      disk: this.disks.to,
      alive: this.alive,
      outputs: new MapOutputs(this.disks.to, systemClock, 1_000),
    };
    const sources = attempts.map((attempt) => ({ attempt, worker }));
    const end = signal ?? new AbortController().signal;
    const directory = `/attempt-${this.#fetches++}`;
    this.disks.to.makeDirectory(directory);
    return fetchSegments(PARTITION, sources, directory, end, dependencies);
  }

  contents(segments: readonly Segment[]): Uint8Array[] {
    return segments.map(({ file, position, bytes }) => {
      const reader = this.disks.to.open(file);
      const into = new Uint8Array(bytes);
      reader.read(into, position);
      reader.close();
      return into;
    });
  }
}

function isFirstIncarnation({ worker }: SegmentsRequest): boolean {
  return worker === "from#1";
}

async function withWorkers(use: (workers: TwoWorkers) => Promise<void>): Promise<void> {
  const workers = await TwoWorkers.start();
  try {
    await use(workers);
  } finally {
    await workers[Symbol.asyncDispose]();
  }
}

function filled(length: number, seed: number): Uint8Array {
  return new Uint8Array(length).map((_, at) => (at * 31 + seed) % 251);
}

describe("section 3.1, step 5: a reduce worker reads the partition from the map workers' disks", () => {
  test("returns segments in map order, including empty ones and ones larger than a window", () =>
    withWorkers(async (workers) => {
      workers.serve();
      const contents = [[filled(3_000_000, 1), filled(10, 2)], [], [filled(0, 0), filled(5, 3)]];
      const attempts = contents.map((each, task) => workers.add(task, each));
      const segments = await workers.fetch(attempts);
      expect(segments.every(({ partition }) => partition === PARTITION)).toBe(true);
      const fetched = workers.contents(segments);
      const sums = (all: readonly Uint8Array[]): string[] =>
        all.map((each) => `${each.length} ${crc32(each)}`);
      expect(sums(fetched)).toEqual(sums(contents.flat()));
    }));

  test("an interrupted stream resumes at the interrupted map task", () =>
    withWorkers(async (workers) => {
      const asked: number[] = [];
      const attempts = [0, 1, 2, 3].map((task) => workers.add(task, [filled(100, task)]));
      let tries = 0;
      const serving = workers.from.onStream(SEGMENTS, async (_from, stream) => {
        // The amount left to write shows which maps were requested.
        const counted = {
          ...bound(stream),
          reset: () => {},
          write: async (chunk: Uint8Array) => {
            const isHeader = chunk.length !== 100;
            if (isHeader && chunk.length > 4) asked.push(attemptIn(chunk));
            if (!isHeader && tries++ % 2 === 1) {
              await stream.end();
              throw new Error("cut");
            }
            await stream.write(chunk);
          },
        };
        await workers.outputs.serve(isFirstIncarnation, counted);
      });
      const segments = await workers.fetch(attempts);
      serving();
      expect(workers.contents(segments).map((each) => each[0])).toEqual([0, 1, 2, 3]);
      expect(asked).toEqual([0, 1, 1, 2, 2, 3, 3]);
    }));

  test("corrupt segments are fetched again, up to fetchAttempts times", () =>
    withWorkers(async (workers) => {
      workers.serve();
      const fine = workers.add(0, [filled(10, 0)]);
      const damaged = { kind: "map", task: 1, attempt: 0 } as const;
      const [segment] = workers.outputs.segments(fine, PARTITION)!;
      workers.outputs.add(damaged, [{ ...segment!, crc32: 1 }]);
      const error = await workers.fetch([fine, damaged]).catch((thrown: unknown) => thrown);
      expect(error).toBeInstanceOf(FetchError);
      expect((error as FetchError).maps).toEqual([damaged]);
    }));

  test("output of another attempt or worker incarnation is reported missing immediately", () =>
    withWorkers(async (workers) => {
      workers.serve();
      const attempt = workers.add(0, [filled(10, 0)]);
      const other = { ...attempt, attempt: 1 };
      await expect(workers.fetch([other])).rejects.toMatchObject({ maps: [other] });
      await expect(workers.fetch([attempt], "from#2")).rejects.toMatchObject({ maps: [attempt] });
    }));

  test("an unreachable worker is a fetch failure, but a full local disk is not", () =>
    withWorkers(async (workers) => {
      const attempt = workers.add(0, [filled(10, 0)]);
      await expect(workers.fetch([attempt])).rejects.toBeInstanceOf(FetchError);
      workers.serve();
      workers.disks.to.fail(({ kind }) => kind === "append", "no-space");
      await expect(workers.fetch([attempt])).rejects.toMatchObject({ code: "no-space" });
    }));

  test("section 3.3: a fetch is abandoned as soon as its source is declared dead", () =>
    withWorkers(async (workers) => {
      const attempt = workers.add(0, [filled(10, 0)]);
      workers.from.onStream(SEGMENTS, () => workers.alive.update([])); // Never responds.
      await expect(workers.fetch([attempt])).rejects.toMatchObject({ maps: [attempt] });
    }));

  test("a fetch that receives nothing for fetchTimeoutMs is retried", () =>
    withWorkers(async (workers) => {
      const attempt = workers.add(0, [filled(10, 0)]);
      const clock = new VirtualClock();
      const first = Promise.withResolvers<TransportStream>();
      const unsubscribe = workers.from.onStream(SEGMENTS, (_from, stream) => first.resolve(stream));
      const fetched = workers.fetch([attempt], "from#1", undefined, clock);
      await (await first.promise)[Symbol.asyncIterator]().next(); // The request gets no response.
      unsubscribe();
      workers.serve();
      await clock.advance(9_500);
      expect(workers.contents(await fetched)).toEqual([filled(10, 0)]);
    }));

  test("the source resets a stream whose reducer has stopped reading", () =>
    withWorkers(async (workers) => {
      const maps = [workers.add(0, [new Uint8Array(3 * 2 ** 20)])];
      const clock = new VirtualClock();
      const outputs = new MapOutputs(workers.disks.from, clock, 20);
      outputs.add(maps[0]!, workers.outputs.segments(maps[0]!, PARTITION)!);
      const served = new Promise((resolve) => {
        workers.from.onStream(SEGMENTS, (_from, stream) =>
          outputs.serve(() => true, stream).then(resolve),
        );
      });
      const stream = await workers.to.openStream("from", SEGMENTS);
      await stream.write(
        encodeWithLength({ job: "job", step: 0, worker: "from#1", partition: PARTITION, maps }),
      );
      // The first chunk shows that the source has the request, whose wait has the same limit.
      const chunks = stream[Symbol.asyncIterator]();
      await chunks.next();
      await clock.advance(20);
      await served;
      const rest = { [Symbol.asyncIterator]: () => chunks };
      await expect(buffer(rest)).rejects.toThrow("read nothing for 20 ms");
    }));

  test("an aborted fetch rejects with the signal's reason", () =>
    withWorkers(async (workers) => {
      const attempt = workers.add(0, [filled(10, 0)]);
      const ended = AbortSignal.abort(new Error("not wanted"));
      await expect(workers.fetch([attempt], "from#1", ended)).rejects.toThrow("not wanted");
    }));
});

function bound(stream: Parameters<MapOutputs["serve"]>[1]): Parameters<MapOutputs["serve"]>[1] {
  return {
    write: (chunk) => stream.write(chunk),
    end: () => stream.end(),
    reset: (reason) => stream.reset(reason),
    [Symbol.asyncIterator]: () => stream[Symbol.asyncIterator](),
  };
}

function attemptIn(chunk: Uint8Array): number {
  const { attempt } = JSON.parse(new TextDecoder().decode(chunk.subarray(4))) as {
    attempt: AttemptId;
  };
  return attempt.task;
}

test("a reducer that cannot create its file releases the stream of the map worker", () =>
  withWorkers(async (workers) => {
    workers.serve();
    const attempt = workers.add(0, [new Uint8Array(2 ** 21)]);
    const create = vi.spyOn(workers.disks.to, "create").mockImplementation(() => {
      throw new TypeError("cannot create");
    });
    for (let count = 0; count < 2; count++)
      await expect(workers.fetch([attempt])).rejects.toThrow("cannot create");
    create.mockRestore();
    expect(await workers.fetch([attempt])).toHaveLength(1);
  }));
