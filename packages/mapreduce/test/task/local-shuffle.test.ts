import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { ByteSink } from "../../src/codec/bytes.ts";
import {
  type Codec,
  defineJob,
  json,
  jsonLinesFiles,
  sortBy,
  textLines,
  uint,
  utf8,
} from "../../src/index.ts";
import { MemoryDisk } from "../../src/testing/index.ts";
import { type Outcome, type Plan, putFile, runByHand, SMALL } from "./run-by-hand.ts";

interface Variant {
  readonly value?: Codec<any>;
  readonly sort?: ReturnType<typeof sortBy<any, string>>;
  readonly combine?: (left: any, right: any) => unknown;
}

/** The result shows exactly which values `reduce` received, and in which order. */
function run(values: readonly unknown[], plan: Partial<Plan>, variant?: Variant): Promise<Outcome> {
  const disk = new MemoryDisk();
  putFile(disk, "/in/a", values.map((_, index) => `${index}\n`).join(""));
  const job = defineJob({
    name: "values",
    input: textLines("/in/a", {}, { disk }),
    key: uint,
    value: json(),
    map: (record, pairs) => pairs.emit(Number(record.text()) % 3, values[Number(record.text())]),
    reduce: (key, received, write) => write([key, fc.stringify([...received])]),
    output: jsonLinesFiles(),
    ...variant,
  });
  return runByHand(job, disk, { ...SMALL, splitBytes: 2_000, ...plan });
}

const EDGES = [-0, Number.MAX_VALUE, 5e-324, 1 / 3, "\u00ff"];
const VALUE = fc.oneof(
  fc.double({ noNaN: true, noDefaultInfinity: true }),
  fc.constantFrom(...EDGES),
  fc.jsonValue({ maxDepth: 1 }),
);

describe("the shuffle of a local run", () => {
  it.each<[string, Variant]>([
    ["json()", {}],
    ["sort", { sort: sortBy((value) => typeof value, utf8) }],
    ["combine", { combine: (left, right) => (typeof right === "number" ? right / 3 : left) }],
    ["a codec derived from json()", { value: { ...json(), read: (...at) => utf8.read(...at) } }],
  ])(
    "delivers the values of a cluster's shuffle, in the same order, with %s",
    async (_, variant) => {
      const plans = fc.record({ compressSpills: fc.boolean(), maxBadRecords: fc.nat(1) });
      const lists = fc.array(VALUE, { maxLength: 800, size: "max" });
      const property = fc.property(lists, plans, async (values, plan) => {
        const all = [...EDGES, ...values];
        const local = await run(all, { ...plan, isLocal: true }, variant);
        expect(local.parts).toEqual((await run(all, plan, variant)).parts);
      });
      await fc.assert(property, { numRuns: 8 });
    },
  );

  it.each([
    [1 / 3, 9],
    [12.34, -4],
    [7, 0],
  ])("writes %d in %i fewer bytes", async (value, saved) => {
    const local = await run([value], { isLocal: true });
    expect((await run([value], {})).maps[0]!.bytesOut - local.maps[0]!.bytesOut).toBe(saved);
  });

  it("leaves the job's codec writing JSON text", async () => {
    const codec = json();
    await run(EDGES, { isLocal: true }, { value: codec });
    const property = fc.property(VALUE, (value) => {
      const sink = new ByteSink();
      codec.write(value, sink);
      expect(utf8.read(sink.bytes, 0, sink.length)).toBe(JSON.stringify(value));
    });
    await fc.assert(property);
  });
});
