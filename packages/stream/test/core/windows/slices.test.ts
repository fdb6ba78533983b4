import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { v8Codec } from "../../../src/checkpoint/v8-codec.ts";
import { rowsOfGroup } from "../../../src/core/state/group-chunks.ts";
import type { CheckpointLayer } from "../../../src/core/state/layer.ts";
import {
  type Aggregate,
  boundedDisorder,
  continuousTrigger,
  createPipeline,
  type DataStream,
  deadLetter,
  type DeadLetter,
  fromArray,
  MemorySink,
  outputTag,
  sliding,
  type WindowAssigner,
  type WindowedStream,
} from "../../../src/index.ts";
import { Job } from "../../../src/job/job.ts";

const RUNS = Number(process.env["QUORATE_RUNS"] ?? 300);
const SEED = Number(process.env["QUORATE_SEED"] ?? 1);

interface Sale {
  readonly key: number;
  readonly atMs: number;
  readonly value: number;
}

type Contents = (windows: WindowedStream<number, Sale>) => DataStream<unknown>;

function aggregating<Acc>(
  create: () => Acc,
  add: (accumulator: Acc, value: number) => Acc,
  merge?: (one: Acc, other: Acc) => Acc,
): Contents {
  const aggregate: Aggregate<Sale, Acc, Acc> = {
    create,
    add: (accumulator, { value }) => add(accumulator, value),
    result: (accumulator) => accumulator,
    ...(merge && { merge }),
  };
  // As text, so that the order of fields counts.
  return (windows) => windows.aggregate(aggregate, (...result) => JSON.stringify(result));
}

const zero = (): number => 0;
const plus = (one: number, other: number): number => one + other;

function fail(message: string): never {
  throw new Error(message);
}

const CONTENTS: Record<string, Contents> = {
  sum: aggregating(zero, plus, plus),
  "sum without merge": aggregating(zero, plus),
  "sum with a few fractions": aggregating(zero, (sum, n) => sum + (n === 7 ? 0.1 : n), plus),
  "sum with a few huge terms": aggregating(zero, (sum, n) => sum + (n === 7 ? 2 ** 52 : n), plus),
  "sum from 100": aggregating(() => 100, plus, plus),
  "sum that rejects a value": aggregating(zero, (sum, n) => (n === 7 ? fail("7") : sum + n), plus),
  "merge that always throws": aggregating(zero, plus, () => fail("unused")),
  "merge without a result": aggregating(zero, plus, () => undefined as never),
  text: aggregating(
    String,
    (all, n) => all + n,
    (one, other) => one + other,
  ),
  "list, merged in place": aggregating<number[]>(
    () => [],
    (all, n) => (all.push(n), all),
    (one, other) => (one.push(...other.splice(0)), one),
  ),
  "first and last, merged into the second argument": aggregating<{ first?: number; last?: number }>(
    () => ({}),
    (ends, n) => Object.assign(ends, { first: ends.first ?? n, last: n }),
    (one, other) => Object.assign(other, { first: one.first }),
  ),
  "histogram that counts before it throws": aggregating<Record<string, number>>(
    () => ({}),
    (counts, n) => {
      counts[`n${n}`] = (counts[`n${n}`] ?? 0) + 1;
      return n === 7 ? fail("7") : counts;
    },
    (one, other) => {
      for (const name in other) one[name] = (one[name] ?? 0) + other[name]!;
      return one;
    },
  ),
  "nested lists": aggregating<number[][]>(
    () => [],
    (all, n) => [...all, [n]],
    (one, other) => [...one, ...other],
  ),
  "reduce that is not associative": (windows) =>
    windows.reduce((before) => ({ ...before, value: before.value + 1 })),
  "limited elements": (windows) =>
    windows.maxElements(12).process((all, window, emit) => emit([all, window])),
};

const versions = fc.record({
  sizeMs: fc.constantFrom(5, 20, 25, 40, 47.5, 150),
  slideMs: fc.constantFrom(2, 10, 10, 20),
  offsetMs: fc.constantFrom(0, 3),
  latenessMs: fc.constantFrom(0, 0, 15),
  isEarly: fc.constantFrom(false, false, false, true),
});

const steps = fc.record({
  key: fc.nat(1),
  value: fc.nat(9),
  afterMs: fc.constantFrom(0, 0, 0, 0, 0.5, 1, 1, 2, 9),
  delayMs: fc.constantFrom(0, 0, 0, 0, 0, 0, 0, 3, 12, 60),
  takesCheckpoint: fc.nat(14).map((one) => one === 7),
});

/** Each run resumes from the last one's checkpoint, and may have other settings. */
const scenarios = fc.record({
  contents: fc.constantFrom(...Object.keys(CONTENTS)),
  domain: fc.constantFrom("event", "event", "event", "processing"),
  runs: fc.array(
    fc.record({
      version: fc.option(versions),
      steps: fc.array(steps, { maxLength: 60, size: "max" }),
    }),
    { minLength: 1, maxLength: 3 },
  ),
  first: versions,
});

type Scenario = typeof scenarios extends fc.Arbitrary<infer T> ? T : never;

function jobOf(
  build: (windows: WindowedStream<number, Sale>) => DataStream<unknown>,
  assigner: WindowAssigner,
  restored: readonly CheckpointLayer[] = [],
  nowMs = 0,
): Job {
  const pipeline = createPipeline();
  const [late, failed] = [outputTag<Sale>("late"), outputTag<DeadLetter>("failed")];
  const windows = pipeline
    .from(fromArray<Sale>([]), { watermarks: boundedDisorder(({ atMs }) => atMs, 4) })
    .named("in")
    .keyBy(({ key }) => key)
    .window(assigner)
    .lateTo(late);
  const results = build(windows).named("windows").onError(deadLetter(failed));
  results.to(new MemorySink(), "results");
  results.sideOutput(late).to(new MemorySink(), "late");
  results.sideOutput(failed).to(new MemorySink(), "failed");
  const options = { codec: v8Codec, keyGroups: 2, nowMs, restored, sinkRecords: Infinity };
  return new Job(pipeline.graph, options);
}

function push(job: Job, ...records: Sale[]): void {
  job.push(job.sources.get("in")!, { records, position: undefined });
}

/** Returns all output and all stored rows, in order. */
function history({ contents, domain, runs, first }: Scenario, isSliced: boolean): unknown[] {
  const seen: unknown[] = [];
  const layers: CheckpointLayer[] = [];
  let nowMs = 0;
  let job!: Job;
  const drain = (): void => {
    for (const [name, sink] of job.sinks) for (const one of sink.drain()) seen.push([name, one]);
  };
  const checkpoint = (): void => {
    const layer = job.checkpoint(layers.length + 1);
    layers.push(layer);
    for (const bytes of [0, 1].map((group) => layer.operators.get("windows")!.groups.get(group)))
      if (bytes) seen.push([...rowsOfGroup(bytes, v8Codec)].sort((a, b) => +a.key - +b.key));
  };
  for (const run of runs) {
    const { sizeMs, slideMs, offsetMs, latenessMs, isEarly } = run.version ?? first;
    const assigner = (): WindowAssigner => sliding(sizeMs, slideMs, { offsetMs, domain });
    // A user's own assigner gets no slices. A new one for each record also has no cached windows.
    const plain: WindowAssigner = { ...assigner(), assign: (ms) => assigner().assign(ms) };
    const build: Contents = (windows) => {
      if (isEarly) windows = windows.trigger(continuousTrigger(7, domain));
      return CONTENTS[contents]!(windows.allowedLateness(latenessMs));
    };
    job = jobOf(build, isSliced ? assigner() : plain, [...layers], nowMs);
    for (const { key, value, afterMs, delayMs, takesCheckpoint } of run.steps) {
      job.tick((nowMs += afterMs));
      push(job, { key, value, atMs: nowMs - delayMs });
      drain();
      if (takesCheckpoint) checkpoint();
    }
    if (run !== runs.at(-1)) checkpoint();
  }
  job.end(job.sources.get("in")!);
  drain();
  return seen;
}

const sales = (count: number, fromMs: number): Sale[] =>
  Array.from({ length: count }, () => ({ key: 0, atMs: fromMs, value: 1 }));

describe("sliced sliding windows", { timeout: 60_000 }, () => {
  it("have the results, late records, failures and checkpoints of plain windows", async () => {
    const property = fc.property(scenarios, (scenario) => {
      expect(JSON.stringify(history(scenario, true))).toBe(
        JSON.stringify(history(scenario, false)),
      );
    });
    await fc.assert(property, { numRuns: RUNS, seed: SEED });
  });

  it.each([10, 1_000, 1_005])("call add twice per record with a size of %i ms", (sizeMs) => {
    let adds = 0;
    const job = jobOf(
      aggregating(zero, (sum, n) => (adds++, sum + n), plus),
      sliding(sizeMs, 2),
    );
    push(job, ...sales(1, 0));
    adds = 0;
    push(job, ...sales(500, 0));
    expect(adds).toBe(1_000);
  });

  it("fail the run if merge throws for accepted records, under any error policy", () => {
    const merge = (one: number, other: number): number => (one === 1 ? fail("one") : one + other);
    const job = jobOf(aggregating(zero, plus, merge), sliding(20, 10));
    push(job, ...sales(1, 0), ...sales(3, 10));
    expect(() => push(job, ...sales(1, 20))).toThrow("merge failed for key 0: one");
  });
});
