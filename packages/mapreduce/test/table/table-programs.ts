import { type Codec, defineJob, json, jsonLinesFiles, textLines, utf8 } from "../../src/index.ts";
import { MemoryDisk } from "../../src/testing/index.ts";
import { type Outcome, putFile, runByHand, SMALL } from "../task/run-by-hand.ts";

export interface Program {
  readonly codec?: () => Codec<any>;
  readonly value: (number: number) => unknown;
  readonly combine: (left: any, right: any) => unknown;
  /** Whether `map` catches the errors of `emit`. */
  readonly catches?: boolean;
}

/** Runs one map task, which emits a value for each line. The result lists all values of each key. */
export function run(
  { codec = json, value, combine, catches }: Program,
  keys: readonly unknown[],
  { memoryBytes = 2 ** 20, maxBadRecords = 0 } = {},
): Promise<Outcome> {
  const disk = new MemoryDisk();
  putFile(disk, "/in/a", keys.map((key, number) => `${String(key)} ${number}\n`).join(""));
  const job = defineJob({
    name: "values",
    input: textLines("/in/a", {}, { disk }),
    key: utf8,
    value: codec(),
    map(record, pairs) {
      const [key, number] = record.text().split(" ");
      try {
        pairs.emit(key!, value(Number(number)));
      } catch (error) {
        if (!catches) throw error;
      }
    },
    combine,
    reduce: (key, values, write) => write([key, ...values]),
    output: jsonLinesFiles(),
  });
  return runByHand(job, disk, {
    ...SMALL,
    partitions: 1,
    splitBytes: 2 ** 30,
    memoryBytes,
    maxBadRecords,
  });
}

/** The engine knows nothing about a custom codec, so it encodes every value and every result. */
export function encoded(program: Program): Program {
  const codec = (program.codec ?? json)();
  const custom: Codec<unknown> = {
    name: codec.name,
    write: (value, into) => codec.write(value, into),
    read: (...range) => codec.read(...range),
  };
  return { ...program, codec: () => custom };
}

export function append(left: unknown[], right: unknown[]): unknown[] {
  for (const item of right) left.push(item);
  return left;
}

export function fail(): never {
  throw new Error("no");
}
/** Long enough that the engine does not copy it for every pair. */
export const LONG = Array.from({ length: 100 }, (_, index) => index);
export const ONE_KEY = (count: number): string[] => Array.from({ length: count }, () => "the");
