import { MemoryFileSystem } from "@quorate/runtime/testing";
import { expect, expectTypeOf, test } from "vitest";
import { defineState, replicate } from "../src/index.ts";

test("an asynchronous query is rejected, even without clients", async () => {
  const options = { directory: "/data", state: {}, actions: {}, queries: { late: async () => 1 } };
  await expect(replicate(options, { fileSystem: new MemoryFileSystem() })).rejects.toMatchObject({
    code: "invalid-option",
    message: expect.stringContaining("queries.late must be synchronous"),
  });
});

test("a node runs named queries with inferred types, without serving clients", async () => {
  const shop = defineState({
    state: { soup: 3 },
    actions: { buy: (state) => --state.soup },
    queries: { has: (state, count: number) => state.soup >= count },
  });
  await using node = await replicate(
    {
      ...shop,
      directory: "/data",
      queries: { has: shop.queries.has, left: (state) => state.soup },
    },
    { fileSystem: new MemoryFileSystem() },
  );
  expectTypeOf(node.queries.has).toEqualTypeOf<(count: number) => Promise<boolean>>();
  expectTypeOf(node.queries.left).toEqualTypeOf<() => Promise<number>>();
  await node.actions.buy();
  expect([await node.queries.has(3), await node.queries.left()]).toEqual([false, 2]);
});
