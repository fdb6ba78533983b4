import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { MemorySink, type TableJoinChange } from "../../../src/index.ts";
import { backends } from "../../backends.ts";
import { joined, pairOf, ROWS, type Row } from "./joined-rows.ts";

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
      const property = fc.property(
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
});
