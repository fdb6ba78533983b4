import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import type { CheckpointLayer } from "../../src/core/state/layer.ts";
import {
  createPipeline,
  type DataStream,
  eventTimeTrigger,
  fromArray,
  global,
  type KeyedStream,
  MemorySink,
  session,
  sliding,
  type StateMigration,
  type TimeToLive,
  tumbling,
  type WindowAssigner,
} from "../../src/index.ts";
import { Job } from "../../src/job/job.ts";
import { v8Codec } from "../../src/checkpoint/v8-codec.ts";
import { type Backend, backends } from "../backends.ts";
import { type Event, events, inBound, sorted } from "../events.ts";
import { naiveSessions, naiveWindows, type Sum } from "../naive.ts";

/** One version of the program, as a function of the keyed stream. */
type Version = (events: KeyedStream<string, Event>) => Pick<DataStream<unknown>, "to">;

const counting = {
  create: () => 0,
  add: (count: number) => count + 1,
  result: (all: number) => all,
};
const gathering = {
  create: (): number[] => [],
  add: (all: number[], { value }: Event) => [...all, value],
  result: (all: readonly number[]) => all.join(),
};
const summing = {
  create: () => 0,
  add: (sum: number, { value }: Event) => sum + value,
  result: (sum: number) => sum,
  merge: (one: number, other: number) => one + other,
};

const summedIn =
  (assigner: WindowAssigner, allowedLatenessMs = 0): Version =>
  (stream) =>
    stream
      .window(assigner)
      .allowedLateness(allowedLatenessMs)
      .aggregate(summing, (sum, { key, startMs, endMs }) => ({ key, startMs, endMs, sum }))
      .named("sums");

const at = (...times: readonly number[]): readonly Event[] =>
  times.map((atMs, n) => ({ key: "a", atMs, value: 1, n }));

/** Runs each version from the previous one's checkpoint, and returns the combined output. */
async function runVersions(
  { withState }: Backend,
  versions: readonly (readonly [Version, readonly Event[]])[],
  keysLeft: (keys: number) => void = () => {},
  dropsAt?: number,
): Promise<readonly unknown[]> {
  return withState(async (state) => {
    const out: unknown[] = [];
    const restored: CheckpointLayer[] = [];
    for (const [number, [version, records]] of versions.entries()) {
      const pipeline = createPipeline();
      const keyed = pipeline
        .from(fromArray<Event>([]), { watermarks: inBound })
        .named("events")
        .keyBy(({ key }) => key);
      version(keyed).to(new MemorySink(), "out");
      const options = { codec: v8Codec, keyGroups: 16, nowMs: 0, isObserved: true, ...state };
      const job = new Job(pipeline.graph, {
        ...options,
        restored,
        allowDropped: number === dropsAt ? ["sums"] : [],
      });
      try {
        await job.restored();
        const [source] = job.sources.values();
        source?.push({ records, position: undefined });
        if (number === versions.length - 1) source?.end();
        out.push(...(job.sinks.get("out")?.drain() ?? []));
        restored.push(job.checkpoint(number + 1));
        job.kept();
        while (job.encode());
        keysLeft(job.counts().get("sums")?.state.rows ?? 0);
      } finally {
        await job.close();
      }
    }
    return out;
  });
}

describe.each(backends)("a program that changed since its checkpoint, state $name", (backend) => {
  const sizes = fc.constantFrom(10, 20, 30, 60);
  const windows = fc.record({ sizeMs: sizes, slideMs: sizes });

  it("open windows keep their bounds and new records use the new ones, as in Flink", async () => {
    await fc.assert(
      fc.property(events(), fc.nat(60), windows, windows, async (all, cut, one, other) => {
        const parts = [all.slice(0, cut), all.slice(cut)] as const;
        const made = [one, other].map(({ sizeMs, slideMs }) => sliding(sizeMs, slideMs));
        const found = await runVersions(
          backend,
          parts.map((part, number) => [summedIn(made[number] as WindowAssigner), part]),
          (keys) => expect(keys).toBeLessThanOrEqual(3),
        );
        const expected = new Map<string, Sum>();
        for (const [number, { sizeMs, slideMs }] of [one, other].entries()) {
          for (const sum of naiveWindows(parts[number] ?? [], sizeMs, slideMs)) {
            const id = `${sum.key} ${sum.startMs} ${sum.endMs}`;
            expected.set(id, { ...sum, sum: sum.sum + (expected.get(id)?.sum ?? 0) });
          }
        }
        expect(sorted(found)).toEqual(sorted([...expected.values()]));
      }),
      backend.runs(),
    );
  });

  it("an open session continues with the new gap", async () => {
    const found = await runVersions(backend, [
      [summedIn(session(10)), at(0, 5)],
      [summedIn(session(30)), at(8, 30, 90)],
    ]);
    expect(found).toEqual(naiveSessions(at(0, 5, 8, 30, 90), 30));
  });

  it.each([
    ["more", 0, 100, [1, 2]],
    ["less", 100, 0, [1]],
  ])(
    "%s allowed lateness applies to open windows, and their state is deleted",
    async (_, one, other, sums) => {
      const left: number[] = [];
      const found = await runVersions(
        backend,
        [
          [summedIn(tumbling(30), one), at(5)],
          [summedIn(tumbling(30), other), [...at(60), ...at(7), ...at(300), ...at(8)]],
        ],
        (keys) => left.push(keys),
      );
      const first = (found as readonly Sum[]).filter(({ startMs }) => startMs === 0);
      expect(first.map(({ sum }) => sum)).toEqual(sums);
      expect(left).toEqual([1, 0]);
    },
  );

  const reduced: Version = (stream) => stream.reduce((first) => first).named("sums");
  const paired: Version = (stream) =>
    stream
      .countWindow(2)
      .reduce((first) => first)
      .named("sums");
  const listedIn =
    (...names: readonly string[]): Version =>
    (stream) =>
      stream
        .process(({ state }) => {
          const lists = names.map((name) => state.list<Event>(name));
          return { onRecord: (event) => lists.forEach((list) => list.add(event)) };
        })
        .named("sums");

  it.each([
    ["a reduce becomes a window", reduced, paired, 1],
    ["a large list is renamed", listedIn("a"), listedIn("b"), 5_000],
    ["one of two states is removed", listedIn("a", "b"), listedIn("b"), 1],
  ])(
    "state is dropped only with allowDropped, which is needed once, if %s",
    async (_, one, other, records) => {
      const versions = [
        [one, at(0)],
        [one, at(...Array.from({ length: records }, () => 1))],
        [other, []],
        [other, []],
      ] as const;
      await expect(runVersions(backend, versions)).rejects.toMatchObject({
        code: "incompatible-state",
        message: expect.stringMatching(/sums.*does not declare.*allowDropped/),
      });
      await expect(runVersions(backend, versions, () => {}, 2)).resolves.toBeDefined();
    },
  );

  it("a state that takes the name of a dropped one starts empty", async () => {
    const counted =
      (...names: readonly string[]): Version =>
      (stream) =>
        stream
          .process<number>((context) => {
            const counts = names.map((name) => context.state.value<number>(name));
            return {
              onRecord() {
                for (const count of counts) count.set((count.get() ?? 0) + 1);
                for (const count of counts) context.emit(count.get()!);
              },
            };
          })
          .named("sums");
    for (const kept of [["kept"], []]) {
      const versions = [
        [counted("reused", ...kept), at(0)],
        [counted(...kept), []],
        [counted("reused", ...kept), at(1)],
      ] as const;
      const out = await runVersions(backend, versions, () => {}, 1);
      expect(out.slice(out.length / 2)).toEqual([1, ...kept.map(() => 2)]);
    }
  });

  const countedFor =
    (ttl?: TimeToLive): Version =>
    (stream) =>
      stream
        .process<number>((context) => {
          const count = context.state.value<number>("count", ttl);
          return {
            onRecord: () => (count.set((count.get() ?? 0) + 1), context.emit(count.get()!)),
          };
        })
        .named("sums");
  const joinedFor =
    (ttl?: TimeToLive): Version =>
    (stream) =>
      stream.tableJoin(stream, () => 1, { left: ttl ? { ttl } : {} }).named("sums");
  const inEventTime = { ttlMs: 1_000, domain: "event" } as const;
  const inProcessingTime = { ttlMs: 1_000 };
  const withLifetimes = (version: typeof countedFor, ...ttls: (TimeToLive | undefined)[]) =>
    runVersions(
      backend,
      ttls.map((ttl, number) => [version(ttl), at(number)]),
    );

  it("a state may change its lifetime or lose it, and then get one on the other clock", async () => {
    const ttls = [inEventTime, { ...inEventTime, ttlMs: 500 }, undefined, inProcessingTime];
    expect(await withLifetimes(countedFor, ...ttls)).toEqual([1, 2, 3, 4]);
  });

  it.each([
    ["event time for the state count;", countedFor, [inEventTime, inProcessingTime]],
    ["processing time for the state count;", countedFor, [inProcessingTime, inEventTime]],
    ["event time for the state left records", joinedFor, [inEventTime, inProcessingTime]],
    ["event time for the state left", joinedFor, [inEventTime, undefined, inProcessingTime]],
  ])("expiry times in %s are not compared with the other clock", async (what, version, ttls) => {
    await expect(withLifetimes(version, ...ttls)).rejects.toMatchObject({
      code: "incompatible-state",
      message: expect.stringContaining(`has expiry times in ${what}`),
    });
  });

  it("an operator without stored values may change the clock of its time to live", async () => {
    const found = await runVersions(backend, [
      [countedFor(inEventTime), []],
      [countedFor(inProcessingTime), at(1)],
      [countedFor(inProcessingTime), at(2)],
    ]);
    expect(found).toEqual([1, 2]);
  });

  it("count windows may grow", async () => {
    const counted =
      (size: number): Version =>
      (stream) =>
        stream.countWindow(size).aggregate(counting).named("sums");
    expect(
      await runVersions(backend, [
        [counted(2), at(1, 2, 3)],
        [counted(3), at(4, 5, 6)],
      ]),
    ).toEqual([2, 3, 1]);
  });

  const value =
    (name: string): Version =>
    (stream) =>
      stream
        .process<never>(({ state }) => {
          const clicks = state.value<number>(name);
          return { onRecord: () => clicks.set(1) };
        })
        .named("sums");
  const list: Version = (stream) =>
    stream
      .process<never>(({ state }) => {
        const clicks = state.list<number>("clicks");
        return { onRecord: () => clicks.add(1) };
      })
      .named("sums");
  const map: Version = (stream) =>
    stream
      .process<never>(({ state }) => {
        const clicks = state.map<number, number>("clicks");
        return { onRecord: () => clicks.set(1, 1) };
      })
      .named("sums");

  const unnamed =
    (sizeMs: number): Version =>
    (stream) =>
      stream.window(tumbling(sizeMs)).aggregate(counting);

  it.each<[string, Version, Version, readonly string[]]>([
    [
      "tumbling windows became sessions",
      summedIn(tumbling(30)),
      summedIn(session(9)),
      ["tumbling(30)", "session(9)"],
    ],
    [
      "sessions became sliding windows",
      summedIn(session(9)),
      summedIn(sliding(30, 10)),
      ["session(9)", "sliding(30, 10)"],
    ],
    [
      "tumbling windows became global",
      summedIn(tumbling(30)),
      (s) => s.window(global()).trigger(eventTimeTrigger).aggregate(summing).named("sums"),
      ["tumbling(30)", "global()"],
    ],
    [
      "event time became processing time",
      summedIn(tumbling(30)),
      summedIn(tumbling(30, { domain: "processing" })),
      ["by event time", "by processing time"],
    ],
    [
      "count windows shrank",
      (s) => s.countWindow(9).aggregate(counting).named("sums"),
      (s) => s.countWindow(2).aggregate(counting).named("sums"),
      ["9 records at a time", "2 records at a time"],
    ],
    [
      "sliding count windows grew",
      (s) => s.countWindow(2, 1).aggregate(counting).named("sums"),
      (s) => s.countWindow(9, 1).aggregate(counting).named("sums"),
      ["the last 2 records", "the last 9 records"],
    ],
    [
      "a window's accumulator changed type",
      summedIn(tumbling(30)),
      (s) => s.window(tumbling(30)).aggregate(gathering).named("sums"),
      ["keeps a number", "keeps a list"],
    ],
    [
      "a window now stores its elements",
      summedIn(tumbling(30)),
      (s) =>
        s
          .window(tumbling(30))
          .process((_, __, emit: (one: number) => void) => emit(1))
          .named("sums"),
      ["keeps a number", "keeps elements"],
    ],
    [
      "a rolling aggregate changed type",
      (s) => s.aggregate(counting).named("sums"),
      (s) => s.aggregate(gathering).named("sums"),
      ["a rolling result that keeps a number", "keeps a list"],
    ],
    ["a list was a value", value("clicks"), list, ["state clicks is a list", "contains 1;"]],
    ["a map was a list", list, map, ["state clicks is a map", "contains [ 1, 1, 1, 1 ];"]],
    [
      "an operator without a name changed its settings",
      unnamed(30),
      unnamed(60),
      ["tumbling(30)", "tumbling(60)", "has no name"],
    ],
  ])(
    "%s: incompatible-state names the operator and both definitions",
    async (name, one, other, words) => {
      const changed = runVersions(backend, [
        [one, at(1, 2, 3, 4)],
        [other, at(5)],
      ]);
      await expect(changed).rejects.toMatchObject({ code: "incompatible-state" });
      const { message } = (await changed.catch((error: Error) => error)) as Error;
      for (const word of [...words, name.startsWith("an operator") ? "window-1" : "sums"])
        expect(message).toContain(word);
    },
  );

  it("accepts any change if no window is open or it is migrated", async () => {
    expect(
      await runVersions(backend, [
        [summedIn(tumbling(30)), []],
        [summedIn(session(9)), at(1)],
      ]),
    ).toHaveLength(1);
    const total: Version = (stream) => stream.aggregate(counting).named("sums");
    const migration: StateMigration = { version: 2, migrate: (sum: number) => [sum] };
    const migrated: Version = (stream) =>
      stream.aggregate(gathering).named("sums").migrateState("accumulator", migration);
    const found = await runVersions(backend, [
      [total, at(1, 2)],
      [migrated, at(3)],
    ]);
    expect(found).toEqual([1, 2, "2,1"]);
  });

  it("a changed trigger applies to open windows", async () => {
    const never: Version = (stream) =>
      stream
        .window(tumbling(30))
        .trigger({ onRecord: () => "continue", onTimer: () => "continue" })
        .aggregate(counting)
        .named("sums");
    const atEnd: Version = (stream) =>
      stream.window(tumbling(30)).trigger(eventTimeTrigger).aggregate(counting).named("sums");
    expect(
      await runVersions(backend, [
        [never, at(1, 2)],
        [atEnd, at(90)],
      ]),
    ).toEqual([2, 1]);
  });
});
