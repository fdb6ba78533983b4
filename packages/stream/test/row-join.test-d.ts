import { expectTypeOf, it } from "vitest";
import { createPipeline, type DataStream, fromArray, type TableJoinChange } from "../src/index.ts";

it("infers the types of the IDs, and leaves a join without IDs as it is", () => {
  const rows = createPipeline()
    .from(fromArray([{ id: 1, name: "a" }]))
    .keyBy(({ id }) => id);
  expectTypeOf(
    rows.tableJoin(rows, ({ id }) => id, {
      left: { idOf: ({ id }) => id },
      right: { idOf: ({ name }) => name },
    }),
  ).toEqualTypeOf<DataStream<TableJoinChange<number, number, string>>>();
  expectTypeOf(rows.tableJoin(rows, ({ id }) => id, { right: { keep: "last" } })).toEqualTypeOf<
    DataStream<number>
  >();
});
