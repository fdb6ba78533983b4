import { type Bench, defineBench, measured, type Sample } from "@quorate/bench";
import { parse } from "csv-parse/sync";
import Papa from "papaparse";
import { csvRows, jsonLines, readRecords, type RecordFormat } from "../src/index.ts";

const CITIES = ["Rome", "Oslo", "Z\u00fcrich", "Bern", "Paris"];

interface Order {
  readonly id: number;
  readonly city: string;
  readonly total: number;
  readonly note: string;
  readonly at: string;
}

function orders(count: number): Order[] {
  return Array.from({ length: count }, (_, id) => ({
    id,
    city: CITIES[id % 5]!,
    total: ((id * 7_919) % 100_000) / 100,
    note: `left, at the ${id % 3 ? "door" : '"red" door'}`,
    at: "2024-05-01T12:00:00.000Z",
  }));
}

const quoted = (text: string): string => `"${text.replaceAll('"', '""')}"`;
const FIELDS = { city: "text", total: "number" } as const;

/** Measures megabytes per second of CPU time, which other load on the machine barely affects. */
function rate(bytes: Uint8Array, read: () => Promise<number> | number): () => Promise<Sample> {
  return async () => {
    const before = process.cpuUsage();
    await read();
    const { user, system } = process.cpuUsage(before);
    return { value: bytes.length / (user + system) };
  };
}

async function sumOf(bytes: Uint8Array, format: RecordFormat<{ total: number }>): Promise<number> {
  let sum = 0;
  for await (const { total } of readRecords(chunksOf(bytes), format)) sum += total;
  return sum;
}

/** Yields chunks of the size that a file stream has. */
async function* chunksOf(bytes: Uint8Array): AsyncGenerator<Uint8Array> {
  for (let at = 0; at < bytes.length; at += 65_536) yield bytes.subarray(at, at + 65_536);
}

const sum = (rows: readonly { readonly total: string | number }[]): number =>
  rows.reduce((total, row) => total + Number(row.total), 0);

/** Reads two of five fields from bytes, and sums one of them. */
const bench: Bench = defineBench(async (options) => {
  const all = orders(options.quick ? 1_000 : 200_000);
  const line = ({ id, city, total, note, at }: Order): string =>
    `${id},${city},${total},${quoted(note)},${at}\n`;
  const csv = Buffer.from(`id,city,total,note,at\n${all.map(line).join("")}`);
  const json = Buffer.from(all.map((order) => `${JSON.stringify(order)}\n`).join(""));
  return [
    await measured(options, {
      case: "rows of CSV with quotes, two fields of five",
      unit: "MB/s",
      ours: rate(csv, () => sumOf(csv, csvRows({ fields: FIELDS }))),
      peers: {
        papaparse: rate(csv, () => sum(Papa.parse<Order>(csv.toString(), { header: true }).data)),
        "csv-parse": rate(csv, () => sum(parse<Order>(csv, { columns: true }))),
      },
    }),
    await measured(options, {
      case: "lines of JSON, two fields of five",
      unit: "MB/s",
      ours: rate(json, () => sumOf(json, jsonLines({ fields: FIELDS }))),
      peers: {
        "split and JSON.parse": rate(json, () =>
          sum(
            json
              .toString()
              .split("\n")
              .filter(Boolean)
              .map((text) => JSON.parse(text) as Order),
          ),
        ),
      },
    }),
  ];
});

export default bench;
