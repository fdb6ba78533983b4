import { VirtualClock } from "@quorate/runtime/testing";
import * as fc from "fast-check";
import { describe, expect, it, vi } from "vitest";
import {
  type CheckpointStore,
  createPipeline,
  exponentialDelay,
  fixedDelay,
  fromArray,
  MemorySink,
  memoryCheckpoints,
  noRestart,
  type Pipeline,
  type PipelineRun,
  runPipeline,
  type Sink,
  type Source,
} from "../../src/index.ts";
import { Fed } from "./fed.ts";
import { pump, pumpUntil } from "./pump.ts";

const numbers = Array.from({ length: 200 }, (_, at) => at);

/** A running count by parity, so that a lost or repeated record changes all later results. */
function counting(source: Source<number>, sink: Sink<string>): Pipeline {
  const pipeline = createPipeline();
  pipeline
    .from(source)
    .keyBy((value) => value % 2)
    .aggregate(
      { create: () => 0, add: (count) => count + 1, result: (count) => count },
      (count, key) => `${key} ${count}`,
    )
    .named("count")
    .to(sink, "sink");
  return pipeline;
}

const counted = numbers.map((value) => `${value % 2} ${Math.floor(value / 2) + 1}`);

/** Fails the calls with the given numbers, counting calls of all kinds together. */
class Failing {
  readonly #at: Set<number>;
  #calls = 0;
  constructor(at: readonly number[]) {
    this.#at = new Set(at);
  }
  call(): void {
    if (this.#at.delete(++this.#calls)) throw new Error(`call ${this.#calls} fails`);
  }
}

/** A source and a sink, all of whose calls may fail. */
function failingWorld(at: readonly number[]): { pipeline: Pipeline; sink: MemorySink<string> } {
  const failing = new Failing(at);
  const sink = new MemorySink<string>();
  const source: Source<number> = {
    open: (context) => {
      failing.call();
      const batches = fromArray(numbers, { batchSize: 10 }).open(context) as Iterable<never>;
      return (async function* () {
        for (const batch of batches) {
          failing.call();
          yield batch;
        }
      })();
    },
  };
  const failingSink: Sink<string> = {
    recover: (context, transactions) => {
      failing.call();
      sink.recover(context, transactions);
    },
    open: async (context) => {
      failing.call();
      const writer = sink.open(context);
      return {
        write: async (records) => {
          failing.call();
          await writer.write(records);
        },
        prepare: (id) => {
          failing.call();
          return writer.prepare(id);
        },
        commit: async (transaction) => {
          failing.call();
          await writer.commit(transaction);
        },
      };
    },
  };
  const pipeline = createPipeline();
  pipeline
    .from(source)
    .map((value) => {
      if (value % 50 === 49) failing.call();
      return value;
    })
    .keyBy((value) => value % 2)
    .aggregate(
      { create: () => 0, add: (count) => count + 1, result: (count) => count },
      (count, key) => `${key} ${count}`,
    )
    .to(failingSink, "sink");
  return { pipeline, sink };
}

describe("a run", () => {
  it("finishes when its sources end, with all output committed", async () => {
    const sink = new MemorySink<string>();
    const run = runPipeline(counting(fromArray(numbers, { batchSize: 7 }), sink));
    expect(await run.done).toBe("finished");
    expect(sink.committed).toEqual(counted);
    const metrics = await run.metrics();
    expect([metrics.checkpoints.completed, metrics.restarts]).toEqual([1, 0]);
    const count = metrics.operators.get("count");
    expect(count).toMatchObject({ recordsIn: 200, recordsOut: 200, stateRows: 2 });
    const pipeline = counting(fromArray(numbers), sink);
    expect(pipeline.explain(metrics)).toContain("count: aggregate<br/>in 200, out 200, keys 2");
  });

  it("reports the size of each operator's last layer and of its restored state", async () => {
    const clock = new VirtualClock();
    const checkpoints = memoryCheckpoints();
    const source = new Fed<number>();
    const run = runPipeline(counting(source, new MemorySink()), { clock, checkpoints });
    const bytesOf = async (of: PipelineRun): Promise<readonly number[]> => {
      const { restoredBytes, lastLayerBytes } = (await of.metrics()).operators.get("count") ?? {};
      return [restoredBytes ?? -1, lastLayerBytes ?? -1];
    };
    const taken = async (...values: readonly number[]): Promise<void> => {
      const before = source.taken;
      source.feed(...values);
      await pumpUntil(clock, () => source.taken > before);
    };
    await taken(...numbers);
    expect(await bytesOf(run)).toEqual([0, 0]);
    await pump(clock, run.savepoint({ write: async () => {} }));
    const [, allKeys] = (await bytesOf(run)) as [number, number];
    await taken(2);
    await pump(clock, run.stop());
    const [, oneKey] = (await bytesOf(run)) as [number, number];
    expect(allKeys).toBeGreaterThan(oneKey);
    expect(oneKey).toBeGreaterThan(0);

    const kept = (await checkpoints.latest())?.layers.flatMap(({ operators }) => {
      const { groups, own } = operators.get("count") ?? { groups: new Map(), own: [] };
      return [...groups.values(), ...own];
    });
    const next = runPipeline(counting(new Fed(), new MemorySink()), { clock, checkpoints });
    await pump(clock, next.stop());
    const keptBytes = kept?.reduce((sum, { length }) => sum + length, 0);
    const [restored, noKey] = (await bytesOf(next)) as [number, number];
    expect(restored).toBe(keptBytes);
    expect(noKey).toBeLessThan(oneKey);
  });

  it("applies each record once when any call of a source, function or sink fails", async () => {
    await fc.assert(
      fc.property(
        fc.array(fc.integer({ min: 1, max: 120 }), { maxLength: 8 }),
        fc.integer({ min: 1, max: 15 }),
        async (at, checkpointIntervalMs) => {
          const clock = new VirtualClock();
          const { pipeline, sink } = failingWorld(at);
          const restart = exponentialDelay({ firstMs: 1, maxMs: 4 });
          const run = runPipeline(pipeline, { clock, checkpointIntervalMs, restart });
          expect(await pump(clock, run.done)).toBe("finished");
          expect(sink.committed).toEqual(counted);
        },
      ),
      { numRuns: 150 },
    );
  });

  it("takes a last checkpoint when stopped, from which the next run resumes", async () => {
    const clock = new VirtualClock();
    const checkpoints = memoryCheckpoints();
    const sink = new MemorySink<string>();
    const source = new Fed<number>();
    const run = runPipeline(counting(source, sink), { clock, checkpoints });
    source.feed(...numbers.slice(0, 50));
    await pumpUntil(clock, () => source.taken === 1);
    expect(await pump(clock, run.stop())).toBe("stopped");
    expect(sink.committed).toEqual(counted.slice(0, 50));
    const rest = new Fed<number>();
    rest.feed(...numbers.slice(50));
    rest.end();
    const next = runPipeline(counting(rest, sink), { clock, checkpoints });
    expect(await pump(clock, next.done)).toBe("finished");
    expect(sink.committed).toEqual(counted);
  });

  it("commits nothing more after its signal aborts or it is disposed", async () => {
    const clock = new VirtualClock();
    const sink = new MemorySink<string>();
    const source = new Fed<number>();
    source.feed(1, 2, 3);
    const aborted = new AbortController();
    const { signal } = aborted;
    const run = runPipeline(counting(source, sink), { clock, signal });
    await pumpUntil(clock, () => source.taken === 1);
    aborted.abort();
    expect(await pump(clock, run.done)).toBe("cancelled");
    const other = runPipeline(counting(new Fed<number>(), sink), { clock });
    await pump(clock, other[Symbol.asyncDispose]());
    expect(await other.done).toBe("cancelled");
    expect(sink.committed).toEqual([]);
  });
});

it("metrics count the records of each input of an operator separately", async () => {
  const pipeline = createPipeline();
  const many = pipeline.from(fromArray(numbers));
  const few = pipeline.from(fromArray([1, 2]));
  many.named("many").union(few.named("few")).to(new MemorySink(), "sink");
  const run = runPipeline(pipeline);
  await run.done;
  const { operators } = await run.metrics();
  const given = ["many", "few"].map((id) => operators.get(id)?.recordsOut);
  expect(given).toEqual([numbers.length, 2]);
});

describe("restarts", () => {
  const broken = (): Pipeline => {
    const pipeline = createPipeline();
    pipeline
      .from(fromArray(numbers, { batchSize: 10 }))
      .named("numbers")
      .map((value) => {
        if (value === 123) throw new Error("cannot bear 123");
        return value;
      })
      .named("bear")
      .to(new MemorySink(), "sink");
    return pipeline;
  };

  it("are disabled by noRestart, and the error names the operator and the record", async () => {
    const run = runPipeline(broken(), { restart: noRestart });
    await expect(run.done).rejects.toMatchObject({
      code: "record-failed",
      message: "bear failed at record 4 after 120 of numbers: cannot bear 123",
      place: { source: "numbers", split: "", position: 120, index: 3 },
    });
  });

  it("are disabled by default without a checkpoint store", async () => {
    await expect(runPipeline(broken()).done).rejects.toMatchObject({ code: "record-failed" });
  });

  it("are enabled by default with a checkpoint store, and emit a warning", async () => {
    const clock = new VirtualClock();
    const warned = vi.spyOn(process, "emitWarning").mockImplementation(() => void run.cancel());
    const run = runPipeline(broken(), { clock, checkpoints: memoryCheckpoints() });
    expect(await pump(clock, run.done)).toBe("cancelled");
    expect(warned.mock.lastCall?.[0]).toContain("cannot bear 123");
    warned.mockRestore();
  });

  it("follow the limit and the delay of fixedDelay", async () => {
    const clock = new VirtualClock();
    const atMs: number[] = [];
    const run = runPipeline(broken(), {
      clock,
      restart: fixedDelay({ maxRestarts: 3, delayMs: 100 }),
      onRestart: () => void atMs.push(clock.now()),
    });
    await expect(pump(clock, run.done)).rejects.toMatchObject({ code: "restarts-exhausted" });
    const pauses = atMs.slice(1).map((ms, at) => ms - (atMs[at] as number));
    expect(pauses).toHaveLength(2);
    for (const pause of pauses) expect(pause).toBeGreaterThanOrEqual(100);
  });

  it("back off up to maxMs with exponentialDelay", () => {
    const strategy = exponentialDelay({ maxRestarts: 5, firstMs: 10, factor: 3, maxMs: 100 });
    expect([1, 2, 3, 4, 5, 6].map((failure) => strategy.delayMs(failure))).toEqual([
      10,
      30,
      90,
      100,
      100,
      undefined,
    ]);
  });
});

describe("a failed commit", () => {
  it("names the sink and the transaction, and the next run commits it", async () => {
    const checkpoints = memoryCheckpoints();
    const sink = new MemorySink<string>();
    const stubborn: Sink<string> = {
      recover: (context, transactions) => sink.recover(context, transactions),
      open: (context) => ({
        ...sink.open(context),
        commit: () => Promise.reject(new Error("no connection")),
      }),
    };
    const source = fromArray(numbers);
    const run = runPipeline(counting(source, stubborn), { checkpoints, restart: noRestart });
    await expect(run.done).rejects.toMatchObject({
      code: "commit-failed",
      message: 'sink sink failed, at the commit of transaction "1/0": no connection',
    });
    expect(sink.committed).toEqual([]);
    expect(await runPipeline(counting(source, sink), { checkpoints }).done).toBe("finished");
    expect(sink.committed).toEqual(counted);
  });
});

describe("checkpoints without new records", () => {
  it("write nothing, count as completed, and lose no state", async () => {
    const clock = new VirtualClock();
    const sink = new MemorySink<string>();
    const source = new Fed<number>();
    const store = memoryCheckpoints();
    const save = vi.spyOn(store, "save");
    const run = runPipeline(counting(source, sink), {
      clock,
      checkpoints: store,
      checkpointIntervalMs: 10,
    });
    source.feed(...numbers.slice(0, 50));
    await pumpUntil(clock, () => sink.committed.length === 50);
    const completed = async (): Promise<number> => (await run.metrics()).checkpoints.completed;
    const before = await completed();
    // The first checkpoint after a change may still have something to store.
    const saves = save.mock.calls.length + 1;
    const endMs = clock.now() + 200;
    await pumpUntil(clock, () => clock.now() >= endMs);
    expect(await completed()).toBeGreaterThan(before + 10);
    expect(save.mock.calls.length).toBeLessThanOrEqual(saves);
    source.feed(...numbers.slice(50, 60));
    await pumpUntil(clock, () => sink.committed.length === 60);
    await run.cancel();

    const rest = new Fed<number>();
    rest.feed(...numbers.slice(60));
    rest.end();
    const next = runPipeline(counting(rest, sink), { clock, checkpoints: store });
    expect(await pump(clock, next.done)).toBe("finished");
    expect(sink.committed).toEqual(counted);
  });
});

describe("checkpoints that cannot be stored", () => {
  /** Rejects the first `failures` saves. */
  const unreliable = (failures: number): CheckpointStore => {
    const store = memoryCheckpoints();
    let left = failures;
    return {
      latest: () => store.latest(),
      save: (checkpoint) =>
        left-- > 0 ? Promise.reject(new Error("disk full")) : store.save(checkpoint),
      committing: (id) => store.committing(id),
    };
  };

  it("pass their state and transactions to the next one, up to maxFailedCheckpoints", async () => {
    const clock = new VirtualClock();
    const sink = new MemorySink<string>();
    const source = new Fed<number>();
    const checkpoints = unreliable(2);
    const options = { clock, checkpoints, checkpointIntervalMs: 10, maxFailedCheckpoints: 2 };
    const run = runPipeline(counting(source, sink), options);
    for (let at = 0; at < 5; at++) {
      source.feed(...numbers.slice(at * 10, at * 10 + 10));
      await clock.advance(10);
      await pumpUntil(clock, () => source.taken === at + 1);
    }
    await pumpUntil(clock, () => sink.committed.length === 50);
    const { checkpoints: told, restarts } = await run.metrics();
    expect([told.failed, restarts]).toEqual([2, 0]);
    expect((await checkpoints.latest())?.layers.length).toBeGreaterThanOrEqual(3);
    await pump(clock, run.stop());
    expect(sink.committed).toEqual(counted.slice(0, 50));
  });

  it("are retried for a savepoint, even without periodic checkpoints", async () => {
    const start = (failures: number): { clock: VirtualClock; run: PipelineRun } => {
      const clock = new VirtualClock();
      const checkpoints = unreliable(failures);
      const rules = { checkpointIntervalMs: Infinity, maxFailedCheckpoints: 2, restart: noRestart };
      const pipeline = counting(new Fed<number>(), new MemorySink());
      return { clock, run: runPipeline(pipeline, { clock, checkpoints, ...rules }) };
    };
    const write = vi.fn<() => Promise<void>>(async () => {});
    const { clock, run } = start(2);
    await pumpUntil(clock, () => clock.now() > 10);
    await pump(clock, Promise.all([run.savepoint({ write }), run.savepoint({ write })]));
    expect(write).toHaveBeenCalledTimes(2);
    expect(await pump(clock, run.stop())).toBe("stopped");

    const { clock: other, run: failing } = start(3);
    failing.done.catch(() => {});
    await pumpUntil(other, () => other.now() > 10);
    const refused = pump(other, failing.savepoint({ write }));
    await expect(refused).rejects.toMatchObject({ code: "closed" });
    await expect(failing.done).rejects.toMatchObject({ code: "checkpoint-failed" });
  });

  it("fail the run beyond the limit, or when they time out", async () => {
    const clock = new VirtualClock();
    const options = { clock, restart: noRestart, checkpointIntervalMs: 10 };
    const failing = runPipeline(counting(new Fed<number>(), new MemorySink()), {
      ...options,
      checkpoints: unreliable(1),
    });
    await expect(pump(clock, failing.done)).rejects.toMatchObject({ code: "checkpoint-failed" });
    const slow = runPipeline(counting(new Fed<number>(), new MemorySink()), {
      ...options,
      checkpointTimeoutMs: 50,
      checkpoints: { ...memoryCheckpoints(), latest: async () => undefined, save: never },
    });
    await expect(pump(clock, slow.done)).rejects.toThrow("took longer than 50 ms");
  });
});

describe("a source", () => {
  it("is notified of checkpointed positions, which exclude batches that were read ahead", async () => {
    const kept: unknown[] = [];
    const sink = new MemorySink<number>();
    const source: Source<number> = {
      open: ({ positions }) => {
        const from = (positions.get("part") as number | undefined) ?? 0;
        const batches = (async function* () {
          for (let at = from; at < 6; at++) {
            yield { records: [at], split: "part", position: at + 1 };
          }
        })();
        return Object.assign(batches, {
          checkpointed: (at: ReadonlyMap<string, unknown>) => {
            // The checkpointed position matches the committed output exactly.
            expect(at.get("part")).toBe(sink.committed.length);
            kept.push(at.get("part"));
          },
        });
      },
    };
    const clock = new VirtualClock();
    const pipeline = createPipeline();
    pipeline.from(source).to(sink, "sink");
    const run = runPipeline(pipeline, { clock, checkpointIntervalMs: 1 });
    await pump(clock, run.done);
    expect(kept.at(-1)).toBe(6);
    expect(sink.committed).toEqual([0, 1, 2, 3, 4, 5]);
  });
});

describe("backpressure", () => {
  it("from a blocked sink stops reading once the buffers are full", async () => {
    const clock = new VirtualClock();
    let read = 0;
    let release: () => void = () => {};
    const released = new Promise<void>((resolve) => (release = resolve));
    const source: Source<number> = {
      *open() {
        for (let at = 0; at < 100; at++) {
          read++;
          yield { records: [at, at, at], position: at };
        }
      },
    };
    const memory = new MemorySink<number>();
    const sink: Sink<number> = {
      recover: () => {},
      open: (context) => {
        const writer = memory.open(context);
        const write = async (records: readonly number[]): Promise<void> => {
          await released;
          await writer.write(records);
        };
        return { ...writer, write };
      },
    };
    const pipeline = createPipeline();
    pipeline.from(source).to(sink, "sink");
    const run = runPipeline(pipeline, { clock });
    await clock.advance(1_000);
    await pumpUntil(clock, () => clock.now() > 1_200);
    expect(read).toBeLessThanOrEqual(2);
    release();
    expect(await pump(clock, run.done)).toBe("finished");
    expect(memory.committed).toHaveLength(300);
    expect(read).toBe(100);
  });

  it("from a sink that never responds does not block a restart", async () => {
    const clock = new VirtualClock();
    const memory = new MemorySink<number>();
    let opened = 0;
    const sink: Sink<number> = {
      recover: (context, transactions) => memory.recover(context, transactions),
      open: (context) => {
        const writer = memory.open(context);
        return ++opened === 1 ? { ...writer, write: never } : writer;
      },
    };
    const pipeline = createPipeline();
    pipeline.from(fromArray(numbers)).to(sink, "sink");
    const run = runPipeline(pipeline, {
      clock,
      checkpointIntervalMs: 10,
      checkpointTimeoutMs: 100,
      restart: fixedDelay(),
      onRestart: (failure) => expect(failure).toMatchObject({ code: "checkpoint-failed" }),
    });
    expect(await pump(clock, run.done)).toBe("finished");
    expect(memory.committed).toEqual(numbers);
  });

  it("is not caused by a source that waits for records", async () => {
    const clock = new VirtualClock();
    const silent = new Fed<number>();
    const chatty = new Fed<number>();
    const pipeline = createPipeline();
    const sink = new MemorySink<number>();
    pipeline.from(silent).union(pipeline.from(chatty)).to(sink, "sink");
    const run = runPipeline(pipeline, { clock, checkpointIntervalMs: 10 });
    for (let at = 0; at < 20; at++) chatty.feed(at);
    await pumpUntil(clock, () => sink.committed.length === 20);
    expect(silent.taken).toBe(0);
    await pump(clock, run.cancel());
  });
});

const never = (): Promise<never> => new Promise(() => {});
