import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { mergeLayers } from "../../../src/checkpoint/merge-keyed.ts";
import { readLayer } from "../../../src/checkpoint/read-layers.ts";
import type { ProcessFactory } from "../../../src/core/operators/process.ts";
import { changesOf, layersOf, rowsByOperator } from "../../../src/core/state/changelog.ts";
import { Fingerprint } from "../../../src/core/state/fingerprint.ts";
import { chunksOf } from "../../../src/core/state/group-chunks.ts";
import type {
  Change,
  CheckpointLayer,
  RowLog,
  StoredLayer,
} from "../../../src/core/state/layer.ts";
import { hashOf, type Part, revise } from "../../../src/core/state/parts.ts";
import type { StateBackend } from "../../../src/core/state/state-backend.ts";
import { createPipeline, fromArray, MemorySink } from "../../../src/index.ts";
import { Job, type JobOptions } from "../../../src/job/job.ts";
import { v8Codec } from "../../../src/checkpoint/v8-codec.ts";
import { backends } from "../../backends.ts";

const VERBS = [
  "add",
  "add",
  "put",
  "put",
  "count",
  "countAll",
  "splice",
  "delete",
  "timer",
  "clear",
] as const;

interface Command {
  readonly key: string;
  readonly verb: (typeof VERBS)[number] | "show";
  readonly n: number;
}

/** A version of the program. Version 2 reorders the states, 3 migrates the list, and 4 has none. */
function programOf(version: number): ProcessFactory<string, Command, string> {
  return (context) => {
    if (version > 1) context.state.value("added");
    const list = version < 4 ? context.state.list<{ n: number }>("list") : undefined;
    const map = context.state.map<number, { n: number }>("map");
    return {
      onRecord({ key, verb, n }) {
        if (verb === "add") for (let at = 0; at <= n; at++) list?.add({ n });
        if (verb === "put") map.set(n, { n });
        if (verb === "count") (map.get(n) ?? { n }).n++;
        if (verb === "countAll") for (const item of list?.get() ?? []) item.n += item.n % 2;
        if (verb === "splice") list?.set(list.get().toSpliced(n, n % 3, { n }));
        if (verb === "delete") map.delete(n);
        if (verb === "timer") context.setTimer("processing", n + 1);
        if (verb === "clear") for (const state of [list, map]) state?.clear();
        if (verb === "show") context.emit(JSON.stringify([key, list?.get(), [...map.entries()]]));
      },
      onTimer: (timeMs) => context.emit(`${context.key} ${timeMs}`),
    };
  };
}

/** Modifies its argument, which is allowed. */
function migrate(items: { n: number }[]): unknown {
  for (const item of items) item.n += 100;
  return items.length % 3 === 0 ? undefined : items;
}

function jobOf<In>(
  factory: ProcessFactory<string, In, unknown>,
  keyOf: (value: In) => string,
  options: Partial<JobOptions>,
  isMigrated = false,
): Job {
  const pipeline = createPipeline();
  const stream = pipeline.from(fromArray<In>([])).named("in").keyBy(keyOf).process(factory);
  if (isMigrated) stream.migrateState("list", { version: 2, migrate });
  stream.named("state").to(new MemorySink(), "out");
  return new Job(pipeline.graph, {
    codec: v8Codec,
    keyGroups: 2,
    nowMs: 0,
    allowDropped: ["state"],
    ...options,
  });
}

function push(job: Job, records: readonly unknown[]): readonly unknown[] {
  job.push(job.sources.get("in")!, { records, position: undefined });
  return job.sinks.get("out")!.drain();
}

const KEYS = ["a", "b/c", "d", "e", "f"];
const SHOW = KEYS.map((key): Command => ({ key, verb: "show", n: 0 }));
const commands = fc.array(
  fc.record({
    key: fc.constantFrom("a", "a", "a", ...KEYS),
    verb: fc.constantFrom(...VERBS),
    n: fc.nat(5),
  }),
  { maxLength: 12, size: "max" },
);
const steps = fc.array(
  fc.record({
    before: commands,
    during: commands,
    next: fc.constantFrom("continue", "continue", "restart", "merge", "upgrade"),
  }),
  { minLength: 4, maxLength: 12 },
);

/** One program through checkpoints, restarts and upgrades. */
class Incarnation {
  job!: Job;
  layers: CheckpointLayer[] = [];
  readonly #options: Partial<JobOptions>;

  constructor(options: Partial<JobOptions>) {
    this.#options = options;
  }

  get log(): readonly Change[] {
    return this.layers.flatMap((layer) => changesOf(layer, v8Codec));
  }

  async start(version: number): Promise<void> {
    await this.job?.close();
    const options = { ...this.#options, restored: this.#restored() };
    this.job = jobOf(programOf(version), ({ key }) => key, options, version === 3);
    await this.job.restored();
  }

  /** Processes `during` while the layer is encoded. */
  checkpoint(during: readonly Command[]): void {
    const { job } = this;
    const id = this.layers.length + 1;
    job.barrier(id);
    job.sinks.get("out")!.prepared();
    for (const command of during) {
      push(job, [command]);
      if (command.n === 0) job.encode();
    }
    while (job.encode());
    this.layers.push(job.takeLayer(id)!);
    job.kept();
  }

  async merge(): Promise<void> {
    if (this.#options.isLogged) return;
    const from = this.layers.length % 2;
    if (from === this.layers.length) return;
    const merged = await readLayer(mergeLayers(this.layers.slice(from), from === 0, v8Codec));
    this.layers = [...this.layers.slice(0, from), merged];
  }

  #restored(): readonly StoredLayer[] {
    const last = this.layers.at(-1);
    if (!last || !this.#options.isLogged) return this.layers;
    if (!this.#options.state) return layersOf(this.log, v8Codec);
    const unread = [rowsByOperator(this.log, v8Codec).get("state") ?? new Uint8Array(0)];
    const log: RowLog = {
      position: "end",
      follows: () => false,
      get isAtEnd() {
        return unread.length === 0;
      },
      read: async () => unread.pop()!,
    };
    const { own } = last.operators.get("state")!;
    return [{ id: 1, operators: new Map([["state", { own, groups: new Map(), log }]]) }];
  }
}

const SMALL = { rows: 2, atOnceRows: 0, split: { wholeBytes: 40, partBytes: 20 } };

describe.each(backends)("split rows $name", ({ withState, runs }) => {
  it.each([
    ["checkpoints", false],
    ["a changelog", true],
  ])("behave like whole rows through %s, merges and new program versions", async (_, isLogged) => {
    const check = async (all: ReturnType<typeof steps.generate>["value"], state?: StateBackend) => {
      const incarnations = [
        new Incarnation({ isLogged }),
        new Incarnation({ isLogged, pieces: SMALL, state }),
      ];
      const expectSame = (read: (job: Job) => unknown): void =>
        expect(read(incarnations[1]!.job)).toEqual(read(incarnations[0]!.job));
      let version = 1;
      for (const incarnation of incarnations) await incarnation.start(version);
      for (const { before, during, next } of all) {
        if (next === "upgrade") version = Math.min(version + 1, 4);
        for (const incarnation of incarnations) {
          push(incarnation.job, before);
          incarnation.checkpoint(during);
          if (next === "merge") await incarnation.merge();
          if (next !== "continue") await incarnation.start(version);
        }
        if (next === "continue") continue;
        expectSame((job) => job.counts().get("state")?.state?.rows);
        if (before.length % 2 === 0) expectSame((job) => push(job, SHOW));
      }
      expectSame((job) => (job.tick(10), push(job, SHOW)));
      const { job } = incarnations[1]!;
      push(
        job,
        KEYS.flatMap((key) => [
          { key, verb: "put", n: 0 },
          { key, verb: "clear" },
        ]),
      );
      incarnations[1]!.checkpoint([]);
      await job.close();
      const left = new Map(incarnations[1]!.log.map(({ key, value }) => [key, value]));
      expect([...left].filter(([key, value]) => value && key.includes("/part/"))).toEqual([]);
    };
    await fc.assert(
      fc.property(steps, (all) => withState(({ state }) => check(all, state))),
      runs(18),
    );
  });

  it.each([{}, { pieces: SMALL }])("stay deleted after a migration and a merge", (options) =>
    withState(async ({ state }) => {
      const incarnation = new Incarnation({ ...options, state });
      await incarnation.start(2);
      push(incarnation.job, [{ key: "a", verb: "add", n: 5 }]);
      incarnation.checkpoint([]);
      await incarnation.start(3);
      incarnation.checkpoint([]);
      await incarnation.merge();
      await incarnation.job.close();
      const restored = incarnation.layers;
      const job = jobOf(programOf(3), ({ key }) => key, { restored }, true);
      expect(push(job, SHOW.slice(0, 1))).toEqual(['["a",[],[]]']);
    }),
  );
});

describe("a split row", () => {
  const adding: ProcessFactory<string, unknown, unknown> = (context) => {
    const list = context.state.list("list");
    return { onRecord: (value) => (value === "show" ? context.emit(list.get()) : list.add(value)) };
  };
  const start = (restored: readonly StoredLayer[] = []): Job =>
    jobOf(adding, () => "a", { restored });
  const large = (): unknown[] => Array.from({ length: 100 }, () => ({ text: "x".repeat(200) }));
  const layerWith = (values: readonly unknown[]): CheckpointLayer => {
    const job = start();
    push(job, values);
    return job.checkpoint(1);
  };

  it("is not stored where a release without split rows would read it as a row", () => {
    const layer = layerWith(large());
    for (const bytes of layer.operators.get("state")!.groups.values()) {
      for (const chunk of chunksOf(bytes)) expect(v8Codec.decode(chunk)).not.toBeInstanceOf(Array);
    }
    for (const { value } of changesOf(layer, v8Codec)) {
      expect(v8Codec.decode(value!)).not.toHaveProperty("row");
    }
  });

  it("fails its restore if a part is missing", () => {
    const changes = changesOf(layerWith(large()), v8Codec).slice(1);
    expect(() => start(layersOf(changes, v8Codec))).toThrow(
      "state list of key a has 99 parts instead of 100",
    );
  });

  it("names the state of an entry that cannot be encoded", () => {
    expect(() => layerWith([...large(), new URL("file:///")])).toThrow("state list of key a");
  });

  it("is not used for entries that refer to each other, so they keep their identity", () => {
    const values = large() as { all?: unknown }[];
    values.at(-1)!.all = values;
    const [restored] = push(start([layerWith(values)]), ["show"]) as [{ all: unknown[] }[]];
    expect(restored.at(-1)!.all[0]).toBe(restored[0]);
  });

  it.each(["map", "value"])("is not used if a %s refers to an entry of a list", (kind) => {
    const sharing: ProcessFactory<string, unknown, unknown> = (context) => {
      const list = context.state.list("list");
      const map = context.state.map("map");
      const value = context.state.value("value");
      return {
        onRecord(record) {
          const first = list.get()[0];
          if (record === "show") context.emit(first === (map.get(0) ?? value.get()).first);
          else if (record !== "share") list.add(record);
          else if (kind === "map") map.set(0, { first });
          else value.set({ first });
        },
      };
    };
    const job = jobOf(sharing, () => "a", {});
    push(job, large());
    const restored = [job.checkpoint(1)];
    push(job, ["share"]);
    restored.push(job.checkpoint(2));
    expect(
      push(
        jobOf(sharing, () => "a", { restored }),
        ["show"],
      ),
    ).toEqual([true]);
  });

  it("stores a change that is made through a reference from an earlier record", () => {
    let kept;
    const keeping: ProcessFactory<string, unknown, unknown> = (context) => {
      const list = context.state.list("list");
      return {
        onRecord(record) {
          if (record === "show") return context.emit(list.get()[0]);
          (kept ??= record).hits = (kept.hits ?? 0) + 1;
          list.add(record);
        },
      };
    };
    const job = jobOf(keeping, () => "a", {});
    const restored = [1, 2].map((id) => {
      push(job, large());
      return job.checkpoint(id);
    });
    expect(
      push(
        jobOf(keeping, () => "a", { restored }),
        ["show"],
      ),
    ).toMatchObject([{ hits: 200 }]);
  });

  it("keeps its parts in order through a thousand insertions at one place", () => {
    const entries = [{}, {}, {}];
    let parts: readonly Part[] = [];
    let written = 0;
    for (let count = 0; count < 1_000; count++) {
      const revision = revise(parts, entries, { stride: 1, partBytes: 1, isExposed: undefined })!;
      ({ parts } = revision);
      written += revision.written.length;
      entries.splice(1, 0, {});
    }
    const ranks = parts.map(({ rank }) => rank);
    expect(ranks).toEqual([...new Set(ranks)].toSorted((one, other) => one - other));
    expect(written).toBeLessThan(20_000);
  });
});

describe("a fingerprint", () => {
  it("differs for different plain data, and is the same after a restore", () => {
    const values = [
      0,
      -0,
      1,
      "1",
      1n,
      "",
      "a",
      "a\0",
      null,
      undefined,
      true,
      "true",
      [],
      [[]],
      [[], []],
      {},
      { a: 1 },
      { b: 1 },
      new Map(),
      new Map([[1, 2]]),
      new Set([1]),
      [1],
      new Date(1),
      new Date(2),
      Uint8Array.of(1),
      Float64Array.of(1),
    ];
    const hashes = values.map((value) => hashOf([value]));
    expect(new Set(hashes).size).toBe(values.length);
    const restored = v8Codec.decode(v8Codec.encode(values)) as unknown[];
    expect(restored.map((value) => hashOf([value]))).toEqual(hashes);
  });

  it("never matches for an instance of a class, whose fields may be private", () => {
    expect(hashOf([{ nested: new Fingerprint("size") }])).toBeNaN();
  });
});
