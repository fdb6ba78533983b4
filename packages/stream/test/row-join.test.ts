import fc from "fast-check";
import { describe, expect, it, vi } from "vitest";
import {
  createPipeline,
  type DeadLetter,
  deadLetter,
  fromArray,
  MemorySink,
  outputTag,
  runForTest,
  runPipeline,
  type TableJoinChange,
} from "../src/index.ts";
import { backends } from "./backends.ts";

/** A record without `key` deletes its row. */
interface Row {
  readonly side: "left" | "right";
  readonly id: number;
  readonly key?: number | null;
  readonly value?: number;
  readonly truncates?: boolean;
  /** A long text moves each row of the join key to a state row of its own. */
  readonly text?: string;
}

const ROWS = {
  idOf: ({ id }: Row) => id,
  isDeleted: (row: Row) => !("key" in row),
  isTruncated: (row: Row) => row.truncates === true,
};
const pairOf = (left: Row, right: Row) =>
  left.value === right.value ? undefined : `${left.value}+${right.value}`;

function joined(rows: readonly Row[], join = pairOf, options = { left: ROWS, right: ROWS }) {
  const all = createPipeline().from(fromArray(rows, { batchSize: 2 }));
  const side = (name: string) => all.filter((row) => row.side === name).keyBy(({ key }) => key!);
  return side("left").tableJoin(side("right"), join, options).named("join");
}

function sqlJoin(rows: readonly Row[]): (readonly [number, number, string])[] {
  const table = (name: string) => [
    ...new Map(
      rows
        .slice(rows.findLastIndex((row) => row.side === name && row.truncates) + 1)
        .filter(({ side }) => side === name)
        .map((row) => [row.id, row]),
    ).values(),
  ];
  return table("left").flatMap((left) =>
    table("right")
      .filter(
        (right) => typeof left.key === "number" && left.key === right.key && pairOf(left, right),
      )
      .map((right) => [left.id, right.id, pairOf(left, right)!] as const),
  );
}

describe("tableJoin with row IDs", () => {
  const row = fc.record(
    {
      side: fc.constantFrom("left", "right"),
      id: fc.nat(3),
      key: fc.option(fc.nat(3)),
      value: fc.nat(9),
      text: fc.constantFrom("", "x".repeat(3_000)),
      truncates: fc.nat(14).map((one) => one === 7),
    },
    { requiredKeys: ["side", "id", "value"], noNullPrototype: true },
  );
  const crash = fc.record({
    afterBatches: fc.integer({ min: 1, max: 12 }),
    at: fc.constantFrom("batch", "before-commit"),
  });

  it.each(
    backends.flatMap((backend) => [
      ["both IDs", backend.name, false, backend] as const,
      ["the left ID, if the join key is the right ID", backend.name, true, backend] as const,
    ]),
  )(
    "equals the SQL join through crashes and rescaling, in a table keyed by %s (%s)",
    async (_, _name, isToOne, backend) => {
      const idOf = (left: number, right: number) => (isToOne ? left : `${left} ${right}`);
      const property = fc.asyncProperty(
        fc.array(row, { maxLength: 60, size: "max" }),
        fc.array(crash, { maxLength: 2 }),
        fc.nat(),
        fc.boolean(),
        async (drawn, crashes, seed, skipUnchanged) => {
          const rows = drawn.map((one) =>
            isToOne && one.side === "right" && "key" in one ? { ...one, key: one.id } : one,
          );
          const sink = new MemorySink<TableJoinChange<string | undefined, number, number>>();
          const options = { left: ROWS, right: ROWS, skipUnchanged };
          await backend.runForTest(joined(rows, pairOf, options).to(sink, "out"), {
            crashes,
            seed,
            checkpointEvery: 5,
            parallelism: [3, 2, 4],
          });
          const table = new Map<unknown, string>();
          for (const { leftId, rightId, before, after } of sink.committed) {
            const id = idOf(leftId, rightId);
            expect(before).toBe(table.get(id));
            expect(skipUnchanged && before === after).toBe(false);
            if (after === undefined) table.delete(id);
            else table.set(id, after);
          }
          expect(table).toEqual(
            new Map(sqlJoin(rows).map(([left, right, pair]) => [idOf(left, right), pair])),
          );
        },
      );
      await fc.assert(property, backend.runs(40));
    },
  );

  it("deletes the result of a pair whose function throws, and reports a dead letter", async () => {
    const tag = outputTag<DeadLetter>("failed");
    const rows: Row[] = [
      { side: "right", id: 1, key: 1 },
      { side: "left", id: 1, key: 1, value: 1 },
      { side: "left", id: 1, key: 1 },
    ];
    const changes = joined(rows, ({ value }) => value!.toFixed()).onError(deadLetter(tag));
    const [sink, letters] = [new MemorySink(), new MemorySink<DeadLetter>()];
    changes.sideOutput(tag).to(letters, "letters");
    await runForTest(changes.to(sink, "out"));
    expect(sink.committed).toMatchObject([{ after: "1" }, { before: "1", after: undefined }]);
    expect(letters.committed).toMatchObject([{ operator: "join (pairs)" }]);
  });

  it.each([
    ["emits unchanged results by default", {}, 4, [1, 1, 1, 2]],
    ["skips equal rows and results with skipUnchanged", { skipUnchanged: true }, 3, [1, 2]],
  ])("%s", async (_, option, calls, values) => {
    const updates = [{ value: 1 }, { value: 1 }, { value: 1, text: "unused" }, { value: 2 }];
    const rows: Row[] = [
      { side: "left", id: 1, key: 1 },
      ...updates.map((update): Row => ({ side: "right", id: 1, key: 1, ...update })),
    ];
    const join = vi.fn<(left: Row, right: Row) => object>((_left, { value }) => ({ value }));
    const sink = new MemorySink();
    await runForTest(
      joined(rows, join as never, { left: ROWS, right: ROWS, ...option }).to(sink, "out"),
    );
    expect(sink.committed).toMatchObject(values.map((value) => ({ after: { value } })));
    expect(join).toHaveBeenCalledTimes(calls);
  });

  it("warns once if a deletion's ID has another type than the row's", async () => {
    using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
    const rows = [{ id: 1, key: 1 }, { id: "1" }, { id: "2" }].map((each) => ({
      side: "left",
      ...each,
    }));
    await runForTest(joined(rows as Row[]).to(new MemorySink(), "out"));
    expect(warn.mock.calls.map(([text]) => text)).toEqual([
      expect.stringContaining("number and string IDs"),
    ]);
  });

  it("stores nothing for deleted rows", async () => {
    const rows = [{ key: 1 }, { key: 2 }, {}].flatMap((key): Row[] => [
      { side: "left", id: 1, value: 1, ...key },
      { side: "right", id: 1, ...key },
    ]);
    const run = runPipeline(joined(rows).to(new MemorySink(), "out"));
    await run.done;
    const { operators } = await run.metrics();
    const ids = ["join", "join (left)", "join (right)", "join (pairs)"];
    expect(ids.map((id) => operators.get(id)?.stateRows)).toEqual([0, 0, 0, 0]);
  });

  it.each([
    [{ left: ROWS }, "right"],
    [{ left: ROWS, right: { isDeleted: ROWS.isDeleted } }, "idOf"],
    [{ left: ROWS, right: { ...ROWS, ttl: { ttlMs: 5 } } }, "ttl"],
  ])("rejects incomplete or mixed options (%#)", (options, name) => {
    expect(() => joined([], pairOf, options as never)).toThrow(name);
  });
});
