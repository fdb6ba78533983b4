import { expectTypeOf, it } from "vitest";
import {
  createPipeline,
  type DataStream,
  fromArray,
  type TableJoinChange,
} from "../../../src/index.ts";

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

it("narrows both sides of one source that has truncations", () => {
  type Change<Table, Row> =
    | { table: Table; op: "insert"; row: Row }
    | { table: Table; op: "truncate"; row?: undefined };
  const all = createPipeline().from(
    fromArray<Change<"orders", { id: number; by: string }> | Change<"users", { name: string }>>([]),
  );
  const orders = all.filter((one) => one.table === "orders").keyBy(({ row }) => row!.by);
  const users = all.filter((one) => one.table === "users").keyBy(({ row }) => row!.name);
  expectTypeOf(
    orders.tableJoin(users, (_, user) => user.row!.name, {
      left: { idOf: ({ row }) => row!.id, isTruncated: ({ op }) => op === "truncate" },
      right: { idOf: ({ row }) => row!.name, isTruncated: ({ op }) => op === "truncate" },
    }),
  ).toEqualTypeOf<DataStream<TableJoinChange<string, number, string>>>();
});
