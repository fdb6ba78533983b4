import { describe, expect, it } from "vitest";
import { filesSource, jsonLines } from "../../src/files.ts";
import { deepCopy } from "../../src/core/operators/deep-copy.ts";
import {
  createPipeline,
  fromArray,
  memoryCheckpoints,
  MemorySink,
  runPipeline,
} from "../../src/index.ts";
import { v8Codec } from "../../src/checkpoint/v8-codec.ts";
import { diskWith } from "../connectors/files/reading.ts";

function nested(depth: number, wrap: (inner: unknown) => unknown): unknown {
  let value: unknown = 1;
  for (let level = 0; level < depth; level++) value = wrap(value);
  return value;
}

describe.each<[string, (inner: unknown) => unknown]>([
  ["objects", (inner) => ({ inner })],
  ["arrays", (inner) => [inner]],
  ["maps", (inner) => new Map([[0, inner]])],
])("state of nested %s", (_, wrap) => {
  it("is accepted only as deep as it can be restored", () => {
    expect(v8Codec.unfit!(nested(1_000, wrap))).toBeUndefined();
    expect(v8Codec.decode(v8Codec.encode(nested(1_000, wrap)))).toBeDefined();
    expect(v8Codec.unfit!(nested(1_001, wrap))).toContain("nested more than 1000");
  });

  it("fails the run without a restart or a checkpoint", async () => {
    const checkpoints = memoryCheckpoints();
    const pipeline = createPipeline()
      .from(fromArray([1_200]))
      .keyBy(() => 0)
      .process(({ state }) => {
        const last = state.value("last");
        return { onRecord: (depth) => last.set(nested(depth, wrap)) };
      })
      .to(new MemorySink(), "out");
    await expect(runPipeline(pipeline, { checkpoints }).done).rejects.toMatchObject({
      code: "state-failed",
    });
    expect(await checkpoints.latest()).toBeUndefined();
  });
});

it("a line that is nested too deeply is invalid, and the error has its place", async () => {
  const line = (depth: number): string => `${"[".repeat(depth)}${"]".repeat(depth)}\n`;
  const fileSystem = await diskWith({ a: line(500) + line(501) });
  const source = filesSource({ directory: "/in", format: jsonLines() }, { fileSystem });
  const pipeline = createPipeline().from(source).named("in").to(new MemorySink(), "out");
  await expect(runPipeline(pipeline).done).rejects.toMatchObject({
    cause: {
      code: "invalid-record",
      message: expect.stringContaining("line 2: the record is nested"),
    },
    place: { source: "in", split: "a", position: { at: 1_001, line: 1 }, index: 0 },
  });
});

it("a deep copy equals the value, shares nothing with it, and retains its cycles", () => {
  const parts = {
    list: [{}],
    map: new Map([["key", {}]]),
    set: new Set([{}]),
    date: new Date(5),
    bytes: Buffer.from("a"),
    numbers: new Float64Array(1),
    bare: Object.create(null),
    parsed: JSON.parse('{"__proto__":{"a":1}}'),
  };
  const value = { parts, self: {} };
  value.self = value;
  const copy = deepCopy(value);
  expect(copy).toStrictEqual(value);
  expect(copy.self).toBe(copy);
  for (const name of Object.keys(parts)) expect(copy.parts[name]).not.toBe(parts[name]);
  expect(copy.parts.map.get("key")).not.toBe(parts.map.get("key"));
  expect(copy.parts.list[0]).not.toBe(parts.list[0]);
});

it.each([{ id: 1 }, [1], new Date(1)])(
  "a copy has one object where the value has one: %o",
  (one) => {
    const { items, scores } = deepCopy({ items: [one], scores: new Map([[one, 1]]) });
    expect(items[0]).not.toBe(one);
    expect(scores.get(items[0]!)).toBe(1);
  },
);
