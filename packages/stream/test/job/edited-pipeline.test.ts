import * as fc from "fast-check";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { v8Codec } from "../../src/checkpoint/v8-codec.ts";
import {
  boundedDisorder,
  type CheckpointStore,
  createPipeline,
  type DataStream,
  fromArray,
  type KeyedStream,
  memoryCheckpoints,
  MemorySink,
  noEventTime,
  type ProcessFactory,
  type RunOptions,
  runPipeline,
  tumbling,
} from "../../src/index.ts";
import { runSubtasks } from "../run/in-one-thread.ts";

const numRuns = Number(process.env["QUORATE_RUNS"] ?? 60);

/** A node of a program. `uid` identifies it across edits, which the pipeline cannot see. */
interface Step {
  readonly uid: number;
  readonly kind: "source" | "aggregate" | "process" | "map" | "filter" | "union" | "sink";
  readonly inputs: readonly number[];
  readonly name?: string | undefined;
  /** The text of its function, or what a source reads. By default, all nodes have the same. */
  readonly code?: string;
}
type Program = readonly Step[];
type Choose = (count: number) => number;

const hasState = ({ kind }: Step): boolean => ["source", "aggregate", "process"].includes(kind);
const replacing = (step: Step, from: number, to: number): Step => ({
  ...step,
  inputs: step.inputs.map((input) => (input === from ? to : input)),
});

/** Adds a node after a random stream, either into that stream or as a branch with a new sink. */
function added(program: Program, choose: Choose, kinds: readonly Step["kind"][]): Program {
  const uid = Math.max(...program.map((step) => step.uid)) + 1;
  const streams = program.filter(({ kind }) => kind !== "sink");
  const parent = streams[choose(streams.length)]!;
  const kind = kinds[choose(kinds.length)]!;
  const name = choose(3) === 0 ? `name ${uid}` : undefined;
  const step: Step = { uid, kind, name, inputs: kind === "source" ? [] : [parent.uid] };
  const all = [...program];
  const after = all.indexOf(parent) + 1;
  if (kind === "sink" || (hasState(step) && choose(2) === 0)) {
    const sink: Step[] = kind === "sink" ? [] : [{ uid: uid + 1, kind: "sink", inputs: [uid] }];
    const first = kind === "source" ? 0 : after;
    return all.toSpliced(first + choose(all.length - first + 1), 0, step, ...sink);
  }
  const union: Step = { uid: uid + 1, kind: "union", inputs: [parent.uid, uid] };
  const last = kind === "source" ? union : step;
  const rewired = all.map((one) => replacing(one, parent.uid, last.uid)).toSpliced(after, 0, last);
  return kind === "source" ? rewired.toSpliced(choose(after + 1), 0, step) : rewired;
}

function removed(program: Program, choose: Choose): Program {
  const { uid, inputs } = program[choose(program.length)]!;
  const gone = new Set([uid]);
  const rest = program.flatMap((step) => {
    const rewired = inputs[0] === undefined ? step : replacing(step, uid, inputs[0]);
    const left = rewired.inputs.filter((input) => !gone.has(input));
    if (left.length === 0 && step.kind !== "source") gone.add(step.uid);
    return gone.has(step.uid) ? [] : [{ ...rewired, inputs: left }];
  });
  return rest.length > 0 ? rest : program;
}

/** Writes the same graph in another order. */
function reordered(program: Program, choose: Choose): Program {
  const order: Step[] = [];
  while (order.length < program.length) {
    const isPlaced = (uid: number): boolean => order.some((step) => step.uid === uid);
    const ready = program.filter(({ uid, inputs }) => !isPlaced(uid) && inputs.every(isPlaced));
    order.push(ready[choose(ready.length)]!);
  }
  return order;
}

/** Exchanges two nodes of one kind, which leaves the shape of the graph as it is. */
function swapped(program: Program, choose: Choose): Program {
  const unnamed = program.filter((step) => hasState(step) && !step.name);
  const groups = [...Map.groupBy(unnamed, ({ kind }) => kind).values()];
  const group = groups.find(({ length }) => length > 1);
  if (!group) return program;
  const [a, b] = group.slice(choose(group.length - 1)) as [Step, Step];
  const other = (uid: number): number => (uid === a.uid ? b.uid : uid === b.uid ? a.uid : uid);
  return program.map((step) => ({ ...step, uid: other(step.uid), inputs: step.inputs.map(other) }));
}

const withCode = (program: Program, codeOf: (uid: number) => string): Program =>
  program.map((step) => ({ ...step, code: codeOf(step.uid) }));

const ALL_KINDS = ["source", "aggregate", "aggregate", "process", "map", "filter", "sink"] as const;

function generated(choose: Choose): Program {
  let program: Program = [
    { uid: 0, kind: "source", inputs: [] },
    { uid: 1, kind: "sink", inputs: [0] },
  ];
  for (let left = choose(7); left > 0; left--) program = added(program, choose, ALL_KINDS);
  return program;
}

const choices = fc.array(fc.noBias(fc.nat(999)), { minLength: 150 }).map((numbers): Choose => {
  let at = 0;
  return (count) => (numbers[at++] ?? 0) % count;
});

/** Runs a program. Each stateful node stores its `uid`, and reports the one that it restores. */
async function deploy(
  program: Program,
  checkpoints: CheckpointStore,
  subtasks = 1,
  allowDropped: string[] = [],
) {
  const pipeline = createPipeline();
  const streams = new Map<number, DataStream<number>>();
  const found = new Map<number, unknown>();
  const see = (uid: number, stored: unknown): number => (found.getOrInsert(uid, stored), uid);
  for (const { uid, kind, inputs, name, code = "" } of program) {
    const written = <F extends object>(fn: F): F => Object.assign(fn, { toString: () => code });
    const [input, ...others] = inputs.map((from) => streams.get(from)!) as [DataStream<number>];
    if (kind === "sink") {
      input.to(new MemorySink(), `sink ${uid}`);
      continue;
    }
    const stream = {
      source: () =>
        pipeline.from<number>({
          identity: code,
          open: ({ subtask, positions }) =>
            subtask > 0 ? [] : [{ records: [1], position: see(uid, positions.get("")) }],
        }),
      aggregate: () =>
        input
          .keyBy(() => 0)
          .aggregate({
            create: () => -1,
            add: written((stored: number) => see(uid, stored < 0 ? undefined : stored)),
            result: () => 1,
          }),
      process: () =>
        input
          .keyBy(() => 0)
          .process<number>(
            written<ProcessFactory<number, number, number>>((context) => {
              const owner = context.state.value<number>("owner");
              return { onRecord: () => (owner.set(see(uid, owner.get())), context.emit(1)) };
            }),
          ),
      map: () => input.map((value) => value),
      filter: () => input.filter(() => true),
      union: () => input.union(...others),
    }[kind]();
    streams.set(uid, name ? stream.named(name) : stream);
  }
  const run = runSubtasks(pipeline, subtasks, { checkpoints, allowDropped, keyGroups: 4 });
  const error = await run.done.then(
    () => undefined,
    (failure: Error) => failure,
  );
  const ids = new Map(program.map(({ uid }, at) => [uid, pipeline.graph[at]!.id]));
  return { found, ids, error };
}

/** Stores checkpoints as release 0.3.0 did, without the shape of the graph. */
function withoutShape(store: CheckpointStore): CheckpointStore {
  const stripped = (bytes: Uint8Array): Uint8Array => {
    const { shape: _, keyTypes: __, ...state } = v8Codec.decode(bytes) as Record<string, unknown>;
    return v8Codec.encode(state);
  };
  return {
    latest: () => store.latest(),
    committing: (id) => store.committing(id),
    save: (checkpoint) => {
      const layers = checkpoint.layers.map(({ id, operators }) => {
        const all = [...operators].map(
          ([name, one]) => [name, { ...one, own: one.own.map(stripped) }] as const,
        );
        return { id, operators: new Map(all) };
      });
      return store.save({ ...checkpoint, layers });
    },
  };
}

const ownState = (program: Program, before: Program) =>
  new Map(
    program
      .filter(hasState)
      .map(({ uid }) => [uid, before.some((step) => step.uid === uid) ? uid : undefined]),
  );

describe("a pipeline that is edited between two runs", () => {
  it("gives each node its own state, or is refused with the lines that make it do so", async () => {
    await fc.assert(
      fc.asyncProperty(choices, async (choose) => {
        const checkpoints = memoryCheckpoints();
        const before = withCode(generated(choose), String);
        const { ids } = await deploy(before, checkpoints, 1 + choose(2));
        // A node that replaces another in the same place is a changed function, which no run sees.
        const edit = choose(4);
        let after = edit === 0 ? removed(before, choose) : before;
        if (edit === 1)
          for (let n = choose(2); n >= 0; n--) after = added(after, choose, ALL_KINDS);
        if (edit === 3) after = withCode(swapped(after, choose), String);
        else if (edit === 2 || choose(4) === 0) after = reordered(after, choose);
        const allowDropped: string[] = [];
        for (let refusals = 0; ; refusals++) {
          const { found, error } = await deploy(after, checkpoints, 1 + choose(2), allowDropped);
          if (!error) return void expect(found).toEqual(ownState(after, before));
          expect(error).toMatchObject({ code: "incompatible-state" });
          expect(found.size).toBe(0);
          expect(refusals).toBeLessThan(2 * before.length);
          for (const [, id] of error.message.matchAll(/\.named\("(.+?)"\)/g)) {
            const [uid] = [...ids].find(([, old]) => old === id)!;
            const isRemoved = after.every((step) => step.uid !== uid);
            if (isRemoved) allowDropped.push(id!);
            after = after.map((step, at) => {
              if (step.uid === uid) return { ...step, name: id };
              const hasItsPlace = isRemoved && !step.name && `${step.kind}-${at}` === id;
              return hasItsPlace ? { ...step, name: ids.get(step.uid) } : step;
            });
          }
        }
      }),
      { numRuns, endOnFailure: true },
    );
  });

  it("resumes with a new filter or map that moves no default ID, also from 0.3.0", async () => {
    await fc.assert(
      fc.asyncProperty(choices, async (choose) => {
        const checkpoints = memoryCheckpoints();
        const before = generated(choose);
        await deploy(before, choose(2) === 0 ? checkpoints : withoutShape(checkpoints));
        const edited = added(before, choose, ["map", "filter"]);
        const isMoved = (step: Step, at: number): boolean =>
          hasState(step) && !step.name && edited[at]?.uid !== step.uid;
        const after = before.some(isMoved) ? before : edited;
        const { found, error } = await deploy(after, checkpoints, 1 + choose(2));
        expect(error).toBeUndefined();
        expect(found).toEqual(ownState(after, before));
      }),
      { numRuns, endOnFailure: true },
    );
  });

  it("resumes with edited, equal or minified functions", async () => {
    await fc.assert(
      fc.asyncProperty(choices, async (choose) => {
        const checkpoints = memoryCheckpoints();
        const before = withCode(generated(choose), () => String(choose(2)));
        const edited = before.map((step) => (choose(2) === 0 ? step : { ...step, code: "edited" }));
        const minified = () =>
          before.map((step) =>
            step.kind === "source" ? step : { ...step, code: "et"[choose(2)]! },
          );
        await deploy(before, checkpoints);
        for (const after of [edited, withCode(before, () => "equal")])
          expect((await deploy(after, checkpoints)).found).toEqual(ownState(after, before));
        await deploy(minified(), checkpoints);
        expect((await deploy(minified(), checkpoints)).found).toEqual(ownState(before, before));
      }),
      { numRuns: Math.ceil(numRuns / 4), endOnFailure: true },
    );
  });

  it("is refused if equal operators change places together with their filters", async () => {
    const checkpoints = memoryCheckpoints();
    const count = (...filters: ((value: number) => boolean)[]) => {
      const input = createPipeline().from(fromArray([1, 2, 3]));
      const [a, b] = filters.map((accepts) => input.filter(accepts).keyBy(Number).reduce(Math.max));
      return runPipeline(a!.union(b!).to(new MemorySink(), "out"), { checkpoints }).done;
    };
    const [small, large] = [(value: number) => value < 3, (value: number) => value >= 3];
    await count(small, large);
    await expect(count(large, small)).rejects.toThrow("its code is now at reduce-4");
  });

  const totals: Program = [
    { uid: 0, kind: "source", inputs: [] },
    { uid: 1, kind: "aggregate", inputs: [0] },
    { uid: 2, kind: "sink", inputs: [1] },
  ];
  const branch: Program = [
    { uid: 3, kind: "aggregate", inputs: [0] },
    { uid: 4, kind: "sink", inputs: [3] },
  ];

  it("resumes without names if a branch is appended, or a sink is appended and removed", async () => {
    const twoOfEachKind: Program = [
      { uid: 0, kind: "source", inputs: [] },
      { uid: 5, kind: "source", inputs: [] },
      { uid: 6, kind: "union", inputs: [0, 5] },
      { uid: 7, kind: "aggregate", inputs: [6] },
      { uid: 1, kind: "aggregate", inputs: [7] },
      { uid: 2, kind: "sink", inputs: [1] },
    ];
    const debug: Step = { uid: 8, kind: "sink", inputs: [1] };
    for (const before of [totals, twoOfEachKind]) {
      const checkpoints = memoryCheckpoints();
      await deploy(before, checkpoints);
      for (const after of [[...before, debug], before, [...before, ...branch]])
        expect((await deploy(after, checkpoints)).found).toEqual(ownState(after, before));
    }
  });

  it("is refused if an aggregate was added in front of one with state of 0.3.0", async () => {
    const checkpoints = memoryCheckpoints();
    await deploy(totals, withoutShape(checkpoints));
    const { error } = await deploy(totals.toSpliced(1, 0, ...branch), checkpoints);
    expect(error?.message).toContain('.named("aggregate-1")');
  });
});

type Keyed = KeyedStream<string | number, number>;
const rows = { idOf: (value: number) => value };
const JOINS: Record<string, (left: Keyed, right: Keyed) => DataStream<unknown>> = {
  tableJoin: (left, right) => left.tableJoin(right, () => 1),
  "tableJoin with row IDs": (left, right) =>
    left.tableJoin(right, () => 1, { left: rows, right: rows }),
  intervalJoin: (left, right) => left.intervalJoin(right, { fromMs: 0, toMs: 0 }, () => 1),
  "a window join": (left, right) =>
    left
      .join(right)
      .window(tumbling(10))
      .apply(() => 1),
};

describe.each(Object.entries(JOINS))("%s in a second run", (_, join) => {
  /** Joins the left record of the first run with the right record of the second. */
  async function joinAcrossRuns(rightKey: (value: number) => string | number, hasNewMap: boolean) {
    const checkpoints = memoryCheckpoints();
    const sink = new MemorySink();
    let id: string | undefined;
    for (const rights of [[], [7]]) {
      const pipeline = createPipeline();
      const from = (values: number[]) =>
        pipeline.from(fromArray(values), { watermarks: boundedDisorder(Number, 0) });
      const [left, right] = [from([7]), from(rights)];
      const mapped = id && hasNewMap ? left.map(Number) : left;
      const joined = join(mapped.keyBy<string | number>(Number), right.keyBy(rightKey));
      if (id) joined.named(id);
      id ??= pipeline.graph.at(-1)?.id;
      const closeWindowsAtEnd = rights.length > 0;
      await runPipeline(joined.to(sink, "out"), { checkpoints, closeWindowsAtEnd }).done;
    }
    return sink.committed;
  }

  it("keeps its state under its earlier default ID", async () => {
    expect(await joinAcrossRuns(Number, true)).toHaveLength(1);
  });

  it("rejects keys of another type than the stored ones", async () => {
    await expect(joinAcrossRuns(String, false)).rejects.toThrow("number and string keys");
  });
});

describe("a window with stored checkpoints", () => {
  async function sums(stream: DataStream<number>, options: RunOptions = {}) {
    const windows = stream.keyBy(() => 0).window(tumbling(10));
    const checkpoints = withoutShape(memoryCheckpoints());
    const results = windows.reduce((a, b) => a + b).named("sums");
    return Array.fromAsync(results.results({ checkpoints, ...options }));
  }
  const from = (options = {}) => createPipeline().from(fromArray([0, 5, 12]), options);

  it("emits at the end of an input with noEventTime", async () => {
    expect(await sums(from({ watermarks: noEventTime() }))).toEqual([17]);
  });

  it("that stays open is reported by the first run, unless the program has chosen that", async () => {
    const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
    onTestFinished(() => warn.mockRestore());
    const timed = { watermarks: boundedDisorder(Number, 0) };
    await sums(from(timed), { closeWindowsAtEnd: false });
    const checkpoints = withoutShape(memoryCheckpoints());
    expect(await sums(from(timed), { checkpoints })).toEqual([5]);
    expect(await sums(from(timed), { checkpoints })).toEqual([]);
    expect(warn.mock.calls.map(([message]) => message)).toEqual([
      expect.stringMatching(/sums keeps the windows of 1 key open.*closeWindowsAtEnd/),
    ]);
  });

  it("after a process function needs a timestamp on each record, which may be 0", async () => {
    const stamping = (unstamped?: number) =>
      from()
        .keyBy(() => 0)
        .process<number>((context) => ({
          onRecord: (ms) => context.emit(ms, ms === unstamped ? undefined : ms),
        }));
    expect(await sums(stamping())).toEqual([5, 12]);
    await expect(sums(stamping(12), { onError: "skip" })).rejects.toThrow("without a timestamp");
  });
});
