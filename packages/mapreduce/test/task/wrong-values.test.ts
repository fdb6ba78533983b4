import { describe, expect, it } from "vitest";
import { bytes } from "../../src/codec/bytes.ts";
import type { Codec, OrderedCodec } from "../../src/codec/codec.ts";
import { float64, int, uint } from "../../src/codec/numbers.ts";
import { utf8 } from "../../src/codec/text.ts";
import { descending, tuple } from "../../src/codec/tuple.ts";
import { textLines } from "../../src/input/text-input.ts";
import { defineJob, sortBy } from "../../src/job/define-job.ts";
import { eachWord } from "../../src/job/each-word.ts";
import type { Job } from "../../src/job/job.ts";
import { averageByKey, sortRecordsBy, topK } from "../../src/jobs/index.ts";
import { textFiles } from "../../src/output/text-files.ts";
import { MemoryDisk } from "../../src/testing/index.ts";
import { putFile, runByHand, SMALL } from "./run-by-hand.ts";

/** Each value with its description in an error message. */
const NO_NUMBERS: readonly (readonly [value: unknown, name: string])[] = [
  ["30", "the string '30'"],
  ["", "the string ''"],
  [null, "null"],
  [undefined, "undefined"],
  [Number.NaN, "NaN"],
  [new Date(0), "the Date 1970-01-01T00:00:00.000Z"],
  [30n, "30n"],
  [true, "true"],
  [[30], "[ 30 ]"],
];

const ONE = { ...SMALL, splitBytes: 1_000, partitions: 1 };

/** The input has two records, `1` and `2`. The second produces the invalid value. */
async function expectRefusal(jobOf: (disk: MemoryDisk) => Job, name: string): Promise<void> {
  for (const maxBadRecords of [0, 1]) {
    const disk = new MemoryDisk();
    putFile(disk, "/in/a.txt", "1\n2\n");
    const running = runByHand(jobOf(disk), disk, { ...ONE, maxBadRecords });
    if (maxBadRecords === 0) {
      await expect(running).rejects.toMatchObject({
        code: "bad-record",
        message: expect.stringContaining(`not ${name}`),
        place: { file: "/in/a.txt", offset: 2 },
      });
    } else {
      const [map] = (await running).maps;
      const error = expect.stringContaining(`not ${name}`);
      expect(map).toMatchObject({ skipped: 1, badRecords: [{ offset: 2, text: "2", error }] });
    }
  }
}

interface Wrong {
  readonly disk: MemoryDisk;
  readonly key?: OrderedCodec<unknown>;
  readonly value?: Codec<unknown>;
  readonly right: unknown;
  readonly wrong: unknown;
}

function emitting(
  { disk, key = utf8, value = uint, right, wrong }: Wrong,
  what: "key" | "value" | "order",
  isCombined = false,
): Job {
  return defineJob<unknown, unknown, string>({
    name: "wrong",
    input: textLines("/in", {}, { disk }),
    key,
    value,
    map: (record, pairs) => {
      const given = record.text() === "2" ? wrong : right;
      pairs.emit(what === "key" ? given : "a", what === "value" ? given : 1);
    },
    ...(isCombined && { combine: (left: unknown) => left }),
    ...(what === "order" && { sort: sortBy(() => right, key) }),
    reduce: () => {},
    output: textFiles(),
  });
}

const NUMERIC: readonly (readonly [
  codec: OrderedCodec<unknown>,
  of: (value: unknown) => unknown,
])[] = [
  ...[int, uint, float64, descending(float64), descending(int)].map(
    (codec) => [codec, (value: unknown) => value] as const,
  ),
  ...[tuple<[number, number]>(float64, uint), tuple<[number, number]>(int, float64)].map(
    (codec) => [codec, (value: unknown) => [value, 1]] as const,
  ),
];

describe("a value that is not a number is a bad record, and the error names the value and place", () => {
  for (const [codec, of] of NUMERIC) {
    it(`${codec.name}, as a key, and as a value that is combined or not`, async () => {
      for (const [wrong, name] of NO_NUMBERS) {
        const given = { right: of(1), wrong: of(wrong) };
        await expectRefusal((disk) => emitting({ disk, key: codec, ...given }, "key"), name);
        for (const isCombined of [false, true]) {
          const jobOf = (disk: MemoryDisk): Job =>
            emitting({ disk, value: codec, ...given }, "value", isCombined);
          await expectRefusal(jobOf, name);
        }
      }
    });
  }

  it("a custom numeric codec that does not validate", async () => {
    const own: Codec<unknown> = {
      name: "own",
      isNumeric: true,
      write: (value, into) => float64.write(Number(value), into),
      read: (from, start, end) => float64.read(from, start, end),
    };
    for (const [wrong, name] of [
      ["30", "the string '30'"],
      [null, "null"],
    ] as const) {
      const jobOf = (disk: MemoryDisk): Job =>
        emitting({ disk, value: own, right: 1, wrong }, "value", true);
      const disk = new MemoryDisk();
      putFile(disk, "/in/a.txt", "1\n2\n");
      await expect(runByHand(jobOf(disk), disk, ONE)).rejects.toThrow(
        `own takes numbers, not ${name}`,
      );
    }
  });

  it("a secondary sort key", async () => {
    for (const [wrong, name] of NO_NUMBERS) {
      const jobOf = (disk: MemoryDisk): Job =>
        defineJob<string, string, string>({
          name: "sorted",
          input: textLines("/in", {}, { disk }),
          key: utf8,
          value: utf8,
          map: (record, pairs) => pairs.emit("a", record.text()),
          sort: sortBy((text) => (text === "2" ? wrong : 1) as number, float64),
          reduce: () => {},
          output: textFiles(),
        });
      await expectRefusal(jobOf, name);
    }
  });

  it("averageByKey, topK and sortRecordsBy", async () => {
    for (const [wrong, name] of [...NO_NUMBERS, [Infinity, "Infinity"] as const]) {
      const number = (record: { text(): string }): number =>
        (record.text() === "2" ? wrong : 1) as number;
      const input = (disk: MemoryDisk) => textLines("/in", {}, { disk });
      if (wrong !== Infinity) {
        const sorted = { by: number, codec: descending(float64) };
        await expectRefusal((disk) => sortRecordsBy({ input: input(disk), ...sorted }), name);
      }
      if (wrong === undefined) continue; // undefined skips the record.
      const average = { key: () => "a", value: number };
      await expectRefusal((disk) => averageByKey({ input: input(disk), ...average }), name);
      await expectRefusal((disk) => topK({ input: input(disk), k: 1, score: number }), name);
    }
  });

  it("a counter's increment", async () => {
    for (const [wrong, name] of NO_NUMBERS) {
      if (wrong === undefined) continue; // undefined means the default of 1.
      const jobOf = (disk: MemoryDisk): Job =>
        defineJob<string, number, string>({
          name: "counting",
          input: textLines("/in", {}, { disk }),
          key: utf8,
          value: uint,
          map: (record, _, context) =>
            context.count("n", (record.text() === "2" ? wrong : 1) as number),
          reduce: () => {},
          output: textFiles(),
        });
      await expectRefusal(jobOf, name);
    }
  });
});

describe("a value that its codec would change", () => {
  const cases: readonly (readonly [
    Codec<unknown>,
    right: unknown,
    wrong: unknown,
    name: string,
  ])[] = [
    [int, 1, 1.5, "1.5"],
    [uint, 1, -1, "-1"],
    [utf8, "a", 7, "7"],
    [utf8, "a", null, "null"],
    [utf8, "a", [], "[]"],
    [bytes, Uint8Array.of(1), "1", "the string '1'"],
  ];
  it.each(cases)("of $name is a bad record, combined or not", async (value, right, wrong, name) => {
    for (const isCombined of [false, true]) {
      const jobOf = (disk: MemoryDisk): Job =>
        emitting({ disk, value, right, wrong }, "value", isCombined);
      await expectRefusal(jobOf, name);
    }
  });

  it("is a bad record when it is emitted for all words of a text", async () => {
    const disk = new MemoryDisk();
    putFile(disk, "/in/a.txt", "some words");
    const job = defineJob<string, number, string>({
      name: "words",
      input: textLines("/in", {}, { disk }),
      key: utf8,
      value: uint,
      map: eachWord<string, number>("1" as unknown as number),
      combine: (left, right) => left + right,
      reduce: () => {},
      output: textFiles(),
    });
    await expect(runByHand(job, disk, ONE)).rejects.toMatchObject({
      code: "bad-record",
      message: expect.stringContaining("not the string '1'"),
    });
  });

  it.each([
    ["a number", uint, 1],
    ["a pair", tuple<[number, number]>(uint, uint), [1, 1]],
  ] as const)("is attributed to combine if combine returned it: %s", async (_, codec, right) => {
    const disk = new MemoryDisk();
    putFile(disk, "/in/a.txt", "1\n2\n");
    const job = defineJob<string, unknown, string>({
      name: "combining",
      input: textLines("/in", {}, { disk }),
      key: utf8,
      value: codec,
      map: (_record, pairs) => pairs.emit("a", right),
      combine: () => (typeof right === "number" ? Number.NaN : [Number.NaN, 1]),
      reduce: () => {},
      output: textFiles(),
    });
    await expect(runByHand(job, disk, ONE)).rejects.toThrow(
      "combine returned a value that cannot be encoded: uint takes integers from 0 to 2^53 - 1, not NaN",
    );
  });
});
