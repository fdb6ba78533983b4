import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import {
  boundedDisorder,
  createPipeline,
  fromArray,
  MemorySink,
  runForTest,
  runPipeline,
  type TableJoinOptions,
  type TestRunOptions,
} from "../../../src/index.ts";

type Row = readonly [side: "left" | "right", key: number, atMs: number, name: string];

/** Both sides come from one source, so the rows arrive in the order given. */
function joined(rows: readonly Row[], options?: TableJoinOptions) {
  const watermarks = boundedDisorder<Row>(([, , atMs]) => atMs, 0);
  const all = createPipeline().from(fromArray(rows, { batchSize: 1 }), { watermarks });
  const side = (name: string) => all.filter(([one]) => one === name).keyBy(([, key]) => key);
  return side("left")
    .tableJoin(side("right"), (left, right) => `${left[3]}+${right[3]}`, options)
    .named("join")
    .map((pair, timestampMs) => `${pair}@${timestampMs}`);
}

async function pairsOf(rows: readonly Row[], options?: TableJoinOptions, run?: TestRunOptions) {
  const sink = new MemorySink<string>();
  await runForTest(joined(rows, options).to(sink, "out"), run);
  return sink.committed;
}

describe("tableJoin", () => {
  it("emits each pair of a key once, in any arrival order, through crashes and rescaling", async () => {
    const row = fc.tuple(fc.constantFrom("left", "right"), fc.nat(3), fc.nat(1_000));
    const crash = fc.record({
      afterBatches: fc.integer({ min: 1, max: 10 }),
      at: fc.constantFrom("batch", "before-commit"),
    });
    const property = fc.property(
      fc.array(row, { maxLength: 20, size: "max" }),
      fc.array(crash, { maxLength: 2 }),
      async (unnamed, crashes) => {
        const rows = unnamed.map((one, at): Row => [...one, String(at)]);
        const expected = rows.flatMap(([side, key, atMs, name]) =>
          rows
            .filter((other) => side === "left" && other[0] === "right" && other[1] === key)
            .map((right) => `${name}+${right[3]}@${Math.max(atMs, right[2])}`),
        );
        const pairs = await pairsOf(
          rows,
          {},
          { crashes, checkpointEvery: 3, parallelism: [2, 1, 3] },
        );
        expect(pairs.toSorted()).toEqual(expected.toSorted());
      },
    );
    await fc.assert(property, { numRuns: 30 });
  });

  it('joins only the newest record of a side with keep: "last", and ignores older ones', async () => {
    const rows: Row[] = [
      ["right", 1, 10, "v1"],
      ["left", 1, 11, "a"],
      ["right", 1, 20, "v2"],
      ["right", 1, 15, "stale"],
      ["right", 1, 20, "v3"],
      ["left", 1, 21, "b"],
    ];
    const pairs = await pairsOf(rows, { right: { keep: "last" } });
    expect(pairs).toEqual(["a+v1@11", "a+v2@20", "a+v3@20", "b+v3@21"]);
  });

  it.each([
    ["event", 15],
    ["processing", 25],
  ] as const)(
    "expires the records of a busy key one by one in %s time, on one side only",
    async (domain, ttlMs) => {
      const lefts = Array.from({ length: 9 }, (_, at): Row => ["left", 1, at * 10 + 10, `l${at}`]);
      const rows: Row[] = [["right", 1, 0, "old"], ...lefts, ["right", 1, 100, "new"]];
      const pairs = await pairsOf(rows, { left: { ttl: { ttlMs, domain } } }, { batchMs: 10 });
      expect(pairs.filter((pair) => pair.includes("old"))).toHaveLength(9);
      expect(pairs.filter((pair) => pair.includes("new"))).toEqual(["l7+new@100", "l8+new@100"]);
    },
  );

  it("removes expired records from the state", async () => {
    const rows = Array.from({ length: 20 }, (_, at): Row => ["left", at, at, "a"]);
    const stateRows = async (options: TableJoinOptions) => {
      const run = runPipeline(joined(rows, options).to(new MemorySink(), "out"));
      await run.done;
      return (await run.metrics()).operators.get("join")?.stateRows;
    };
    expect(await stateRows({})).toBe(20);
    expect(await stateRows({ left: { ttl: { ttlMs: 5, domain: "event" } } })).toBe(0);
  });

  it.each([
    [{ left: { keep: "newest" } }, "keep"],
    [{ right: { ttl: { ttlMs: 0 } } }, "ttlMs"],
    [{ right: { ttlMs: 5 } }, "ttlMs"],
    [{ ttl: { ttlMs: 5 } }, "ttl"],
  ])("rejects the options %j", (options, name) => {
    expect(() => joined([], options)).toThrow(name);
  });
});
