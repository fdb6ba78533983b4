import { readdirSync } from "node:fs";
import { PassThrough, Readable, Writable } from "node:stream";
import { setImmediate } from "node:timers/promises";
import { systemFileSystem } from "@quorate/runtime";
import { VirtualClock } from "@quorate/runtime/testing";
import { afterEach, describe, expect, it, vi } from "vitest";
import { describePlace } from "../../src/base/record-location.ts";
import {
  boundedDisorder,
  type CheckpointStore,
  createPipeline,
  fileCheckpoints,
  fixedDelay,
  fromArray,
  memoryCheckpoints,
  MemorySink,
  runPipeline,
  savepointDirectory,
  type Sink,
  type Source,
  StreamError,
  tumbling,
} from "../../src/index.ts";
import { jsonLines, linesSink, linesSource } from "../../src/lines.ts";
import { webSink } from "../../src/streams.ts";
import { isPermanentFailure } from "../../src/base/permanent-failure.ts";
import { receivedError, sentError } from "../../src/threads/thread-messages.ts";
import { Fed } from "./fed.ts";
import { pump, pumpUntil } from "./pump.ts";

afterEach(() => void vi.restoreAllMocks());

const never = (): Promise<never> => new Promise(() => {});

function copy(source: Source<number>, sink: Sink<number> = new MemorySink()) {
  const pipeline = createPipeline();
  pipeline.from(source).named("input").to(sink, "sink");
  return pipeline;
}

/** A source whose first read calls `fail`. */
function failing(fail: () => unknown): Source<number> {
  return {
    *open() {
      yield { records: [], position: fail() };
    },
  };
}

function throwing(error: unknown): () => never {
  return () => {
    throw error;
  };
}

/** A store in memory that records whether it is locked. */
function lockedStore(overrides: Partial<CheckpointStore> = {}) {
  const inner = memoryCheckpoints();
  const store: CheckpointStore & { isLocked: boolean } = {
    isLocked: false,
    latest: () => inner.latest(),
    save: (checkpoint) => inner.save(checkpoint),
    committing: (id) => inner.committing(id),
    async acquire() {
      store.isLocked = true;
      return { [Symbol.asyncDispose]: async () => void (store.isLocked = false) };
    },
    ...overrides,
  };
  return store;
}

describe("dropped records", () => {
  /** Drops 3 invalid, 1 skipped and 2 late records. `onRecord` sees each record that was read. */
  function dropping(onRecord: (atMs: number) => void = () => {}, clock?: VirtualClock) {
    const times = [100, 1, -1, 2, 101];
    const source: Source<number> = {
      async *open({ positions }) {
        for (let at = (positions.get("") as number | undefined) ?? 0; at < times.length; at++) {
          if (clock) await new Promise<void>((resolve) => clock.setTimer(3, resolve));
          const dropped = at < 3 ? { invalid: 1, reason: `line ${at}\n` } : undefined;
          yield { records: [times[at]!], position: at + 1, dropped };
        }
      },
    };
    const pipeline = createPipeline();
    pipeline
      .from(source, { watermarks: boundedDisorder((atMs) => atMs, 0) })
      .named("input")
      .map((atMs) => (onRecord(atMs), atMs))
      .map((atMs) => (atMs < 0 ? throwing(new Error("negative"))() : atMs))
      .named("check")
      .onError("skip")
      .keyBy(() => "key")
      .window(tumbling(10))
      .reduce((sum, atMs) => sum + atMs)
      .named("sums")
      .to(new MemorySink(), "sink");
    return pipeline;
  }

  it("are counted in the result and reported in one warning", async () => {
    const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
    const run = runPipeline(dropping());
    await run.done;
    expect(run.dropped).toMatchObject({ late: 2, invalid: 3, skipped: 1, total: 6 });
    expect((await run.metrics()).dropped).toEqual(run.dropped);
    expect(warn).toHaveBeenCalledExactlyOnceWith(
      'the pipeline dropped 6 records: 3 invalid in input (first: "line 0\\n"); ' +
        '1 skipped in check (first: "negative"); 2 late in sums (watermark: 1970-01-01T00:00:00.099Z)',
      { type: "QuorateWarning", code: "QUORATE_RECORDS_DROPPED" },
    );
  });

  it.each([1, 7, Infinity])(
    "count once across restarts, with a checkpoint every %d ms",
    async (checkpointIntervalMs) => {
      const clock = new VirtualClock();
      const seen = new Set<number>();
      const failOnce = (atMs: number): void => {
        if (seen.size < seen.add(atMs).size) throw new Error("temporary");
      };
      const onDropped = vi.fn<(value: unknown) => void>();
      const run = runPipeline(dropping(failOnce, clock), {
        clock,
        checkpointIntervalMs,
        restart: fixedDelay({ delayMs: 1 }),
        onRestart: () => {},
        onDropped,
      });
      await pump(clock, run.done);
      expect((await run.metrics()).restarts).toBe(5);
      expect(run.dropped).toMatchObject({ late: 2, invalid: 3, skipped: 1 });
      expect(onDropped).toHaveBeenLastCalledWith(run.dropped);
    },
  );

  it("are reported before a checkpoint passes the first of each kind", async () => {
    const clock = new VirtualClock();
    const reports: string[] = [];
    const run = runPipeline(dropping(undefined, clock), {
      clock,
      checkpointIntervalMs: 1,
      onDropped({ invalid, late, skipped }) {
        reports.push(`${invalid} ${late} ${skipped}${run.dropped.late < late ? " early" : ""}`);
      },
    });
    await pump(clock, run.done);
    expect(reports).toEqual(["1 0 0", "2 1 0 early", "3 1 1", "3 2 1"]);
  });

  it.each<[string, () => unknown]>([
    ["throws", throwing(new Error("no drops"))],
    ["rejects", () => setImmediate().then(throwing(new Error("no drops")))],
  ])("fail the run, but not its checkpoint, if onDropped %s", async (_, onDropped) => {
    const checkpoints = memoryCheckpoints();
    const run = runPipeline(dropping(), { checkpoints, onDropped });
    await expect(run.done).rejects.toThrow("no drops");
    expect(await checkpoints.latest()).toBeDefined();
  });

  it("are reported while a run without end is running", async () => {
    const clock = new VirtualClock();
    const source: Source<number> = {
      async *open() {
        yield { records: [], position: 1, dropped: { skipped: 1 } };
        await never();
      },
    };
    const onDropped = vi.fn<(value: unknown) => void>();
    const run = runPipeline(copy(source), { clock, onDropped, tickMs: 60_000 });
    await pumpUntil(clock, () => clock.now() > 5);
    await clock.advance(10_000);
    await pumpUntil(clock, () => onDropped.mock.calls.length > 0);
    expect(run.dropped.skipped).toBe(1);
    await pump(clock, run.cancel());
  });
});

describe("a run with unlimited restarts", () => {
  it.each<[string, () => unknown]>([
    ["a wrong option", throwing(new StreamError("invalid-option", "wrong"))],
    ["a missing directory", () => readdirSync(new URL("./missing", import.meta.url))],
    ["a name that is too long", () => readdirSync("x".repeat(300))],
    ["a TypeError", throwing(new TypeError("x is not a function"))],
  ])("fails immediately on %s, also in a thread", async (_, fail) => {
    const onRestart = vi.fn<(value: unknown) => void>();
    const run = runPipeline(copy(failing(fail)), { checkpoints: memoryCheckpoints(), onRestart });
    const error = await run.done.catch((thrown: unknown) => thrown);
    expect(error).toMatchObject({ code: "source-failed" });
    expect(onRestart).not.toHaveBeenCalled();
    expect(isPermanentFailure(receivedError(structuredClone(sentError(error))), false)).toBe(true);
  });

  it("restarts after a fenced save, unless the store aborts its fenced signal", async () => {
    const checkpoints = memoryCheckpoints();
    checkpoints.save = throwing(new StreamError("fenced", "replaced"));
    const run = runPipeline(copy(fromArray([1])), {
      checkpoints,
      onRestart: throwing(new Error("restarted")),
    });
    await expect(run.done).rejects.toThrow("restarted");
  });

  it.each(["x".repeat(300), "missing/file"])(
    "fails immediately if a sink's FileSystem cannot open %.12s",
    async (path) => {
      const write = async (): Promise<void> => void (await systemFileSystem.open(path));
      const sink = { recover() {}, open: () => ({ write, prepare() {}, commit() {} }) };
      const options = { checkpoints: memoryCheckpoints(), onRestart: throwing("restarted") };
      const { done } = runPipeline(copy(fromArray([1]), sink), options);
      const error = await done.catch((thrown: unknown) => thrown);
      expect(error).toMatchObject({ code: "sink-failed" });
      expect(isPermanentFailure(receivedError(sentError(error)), false)).toBe(true);
    },
  );

  const broken = new Error("broken");
  it.each<[string, () => ReturnType<typeof copy>]>([
    [
      "Writable",
      () => copy(fromArray([1]), linesSink(new Writable({ write: (_, __, done) => done(broken) }))),
    ],
    [
      "web stream",
      () => copy(fromArray([1]), webSink(new WritableStream({ write: throwing(broken) }))),
    ],
    [
      "Readable",
      () =>
        copy(
          linesSource(new Readable({ read: throwing(broken) }), { format: jsonLines<number>() }),
        ),
    ],
  ])(
    "fails immediately on a broken %s, unless a thread would create it again",
    async (_, create) => {
      const onRestart = throwing(new Error("restarted"));
      const run = runPipeline(create(), { checkpoints: memoryCheckpoints(), onRestart });
      await expect(run.done).rejects.toThrow("broken");
      const error = await run.done.catch((thrown: unknown) => thrown);
      expect(isPermanentFailure(receivedError(sentError(error)), false)).toBe(false);
    },
  );

  it.each<[string, unknown]>([
    ["a failed fetch", new TypeError("fetch failed", { cause: new Error("ECONNRESET") })],
    ["a missing socket", Object.assign(new Error("down"), { code: "ENOENT", syscall: "connect" })],
    ["a thrown undefined", undefined],
    ["a thrown object without a prototype", Object.create(null)],
  ])("restarts after %s, and warns once", async (_, error) => {
    const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
    const clock = new VirtualClock();
    let failures = 0;
    const source = failing(() => (failures++ < 3 ? throwing(error)() : 0));
    const run = runPipeline(copy(source), { clock, restart: fixedDelay({ delayMs: 1 }) });
    expect(await pump(clock, run.done)).toBe("finished");
    expect(warn).toHaveBeenCalledOnce();
  });
});

describe("stop()", () => {
  const writer = { write: () => {}, prepare: () => "transaction", commit: () => {} };
  const sinkWith = (methods: object): Sink<number> => ({
    recover: () => {},
    open: () => ({ ...writer, ...methods }),
  });

  it.each<[string, Sink<number>, Partial<CheckpointStore>]>([
    ["a sink hangs", sinkWith({ prepare: never, close: never }), {}],
    ["a sink keeps failing", sinkWith({ prepare: throwing(new Error("down")) }), {}],
    ["a recovery hangs", { ...sinkWith({}), recover: never }, {}],
    ["saving hangs", sinkWith({}), { save: never }],
    ["loading hangs", sinkWith({}), { latest: never }],
  ])("times out and releases the store when %s", async (_, sink, overrides) => {
    const clock = new VirtualClock();
    const checkpoints = lockedStore(overrides);
    const run = runPipeline(copy(new Fed(), sink), { clock, checkpoints, onRestart: () => {} });
    const stopped = run.stop().catch((error: unknown) => error);
    await pumpUntil(clock, () => clock.now() > 5);
    while (checkpoints.isLocked && clock.now() < 60_000) await pump(clock, clock.advance(5_000));
    expect(checkpoints.isLocked).toBe(false);
    expect(await stopped).toMatchObject({ code: "timeout" });
  });

  it("commits what was read, and `await using` then leaves the run alone", async () => {
    const source = new Fed<number>();
    const sink = new MemorySink<number>();
    const checkpoints = lockedStore();
    const clock = new VirtualClock();
    const run = runPipeline(copy(source, sink), { checkpoints, clock });
    {
      await using _ = run;
      source.feed(1, 2);
      await pumpUntil(clock, () => clock.now() > 5);
      await run.stop();
    }
    expect(await run.done).toBe("stopped");
    expect(sink.committed).toEqual([1, 2]);
    expect(checkpoints.isLocked).toBe(false);
  });

  it("is not needed to release the store at the end of `await using`", async () => {
    const checkpoints = lockedStore();
    {
      await using _ = runPipeline(copy(new Fed()), { checkpoints });
      expect(checkpoints.isLocked).toBe(true);
    }
    expect(checkpoints.isLocked).toBe(false);
  });

  it("fails when the savepoint cannot be written, and does not restart", async () => {
    const checkpoints = lockedStore();
    const run = runPipeline(copy(new Fed()), { checkpoints });
    await expect(run.stop({ write: throwing(new Error("full")) })).rejects.toThrow("full");
    expect(checkpoints.isLocked).toBe(false);
  });
});

describe("options", () => {
  const run = (options: unknown) => runPipeline(copy(fromArray([])), options as never);

  it.each<[string, () => unknown]>([
    ['unknown option "checkpoint"', () => run({ checkpoint: memoryCheckpoints() })],
    ['unknown option "directory"', () => run({ directory: "data" })],
    ["checkpoints must be a store", () => run({ checkpoints: "data" })],
    ["from must be a savepoint", () => run({ from: "data" })],
    ["stopTimeoutMs must be", () => run({ stopTimeoutMs: "3000" })],
    ['unknown option "path"', () => fileCheckpoints({ path: "data" } as never)],
    ["takes an options object", () => fileCheckpoints("data" as never)],
    ["directory must be", () => savepointDirectory(undefined as never)],
    ["pipeline must be", () => runPipeline({} as never)],
  ])("are rejected with: %s", (message, call) => {
    expect(call).toThrow(message);
  });
});

it("a run fails when onMetrics throws", async () => {
  const clock = new VirtualClock();
  const onMetrics = throwing(new Error("no dashboard"));
  const run = runPipeline(copy(new Fed()), { clock, onMetrics, metricsIntervalMs: 1 });
  await expect(pump(clock, run.done)).rejects.toThrow("no dashboard");
});

describe("an async callback", () => {
  const rejecting = (): Promise<never> => Promise.reject(new Error("no queue"));
  const down = failing(throwing(new Error("down")));

  it.each<[string, Source<number>]>([
    ["onMetrics", new Fed()],
    ["onRestart", down],
  ])("fails the run if it rejects: %s", async (name, source) => {
    const clock = new VirtualClock();
    const options = { clock, metricsIntervalMs: 1, restart: fixedDelay(), [name]: rejecting };
    await expect(pump(clock, runPipeline(copy(source), options).done)).rejects.toThrow("no queue");
  });

  it("may wait for the end of its own run", async () => {
    const onRestart = (): Promise<void> => run.cancel();
    const run = runPipeline(copy(down), { restart: fixedDelay(), onRestart });
    expect(await run.done).toBe("cancelled");
  });

  it("fails the run before anything is committed if it rejects: onInvalid", async () => {
    const sink = new MemorySink<number>();
    const onInvalid = (): Promise<never> => setImmediate().then(rejecting);
    const bytes = new PassThrough().end("1\n{\n");
    const run = runPipeline(
      copy(linesSource(bytes, { format: jsonLines<number>(), onInvalid }), sink),
    );
    await expect(run.done).rejects.toMatchObject({
      code: "source-failed",
      message: expect.stringContaining("onInvalid threw: no queue"),
      cause: { code: "invalid-record" },
    });
    expect(sink.committed).toEqual([]);
  });
});

it.each<[string, unknown, string]>([
  ["a.csv", { at: 0, head: "6b", sum: 1 }, "record 3 of a.csv (source in)"],
  ["a.csv", { at: 90, head: "6b", line: 10 }, "record 3 after line 10 of a.csv (source in)"],
  ["a.json", { at: 90, head: "5b" }, "record 3 after byte 90 of a.json (source in)"],
  ["", { after: "e7", unmarked: 2 }, 'record 5 after "e7" of in'],
  ["", { page: 4 }, 'record 3 after {"page":4} of in'],
])("a record's place is shown without internal fields: %s %j", (split, position, text) => {
  expect(describePlace({ source: "in", split, position, index: 2 })).toBe(text);
});
