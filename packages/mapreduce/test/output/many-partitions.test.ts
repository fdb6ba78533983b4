import { readdirSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import {
  type Disk,
  type Input,
  jsonLines,
  jsonLinesFiles,
  type Output,
  partitionedDirectories,
  type RecordWriter,
  systemDisk,
} from "../../src/index.ts";
import { RecordView } from "../../src/job/record-view.ts";
import { parquetFiles, parquetOutput } from "../../src/parquet/index.ts";
import { tableOf } from "../parquet/parquet-files.ts";

interface Order {
  readonly id: number;
  readonly note: string;
}

const DAYS = 40;
const MAX_OPEN_FILES = 4;
/** With 2,400 orders, this exceeds the memory that the files share. */
const NOTE = "x".repeat(10_000);
const ORDERS = 2_400;

/** Counts the files that hold a descriptor. */
function countingDisk(open: Set<string>): Disk {
  return {
    ...systemDisk,
    create(path) {
      const file = systemDisk.create(path);
      open.add(path);
      return {
        append: (bytes) => (open.add(path), file.append(bytes)),
        sync: () => {},
        suspend: () => (open.delete(path), file.suspend!()),
        close: () => (open.delete(path), file.close()),
      };
    },
  };
}

async function idsOf(input: Input): Promise<number[]> {
  const ids: number[] = [];
  const record = new RecordView("");
  for (const split of await input.splits({ splitBytes: 1e9 })) {
    for await (const batch of input.read(split, { maxRecordBytes: 1e6 })) {
      record.useBatch(batch);
      for (let index = 0; index < batch.count; index++) {
        record.moveTo(index);
        ids.push(record.number("id"));
      }
    }
  }
  return ids;
}

it.each<[string, Output<Order>, (path: string) => Input]>([
  ["JSON lines", jsonLinesFiles(), jsonLines],
  ["gzip", jsonLinesFiles({ gzip: true }), jsonLines],
  ["Parquet", parquetOutput({ columns: { id: "number", note: "text" } }), parquetFiles],
])(
  "unsorted records give one %s file per directory, with bounded memory and descriptors",
  async (_, output, input) => {
    const folder = tableOf({});
    const open = new Set<string>();
    const writers: RecordWriter<Order>[] = [];
    const writer = partitionedDirectories<Order>(
      ({ id }) => ({ day: id % DAYS }),
      { open: (target) => writers[writers.push(output.open(target)) - 1]! },
      { maxOpenFiles: MAX_OPEN_FILES },
    ).open({ disk: countingDisk(open), folder, part: 0 });
    for (let id = 0; id < ORDERS; id++) {
      writer.write({ id, note: NOTE });
      const held = writers.reduce((sum, each) => sum + each.releasable!.heldBytes, 0);
      expect(held).toBeLessThanOrEqual(16 * 2 ** 20);
      expect(open.size).toBeLessThanOrEqual(MAX_OPEN_FILES);
    }
    writer.close();
    for (let day = 0; day < DAYS; day++) {
      const directory = join(folder, `day=${day}`);
      expect(readdirSync(directory)).toHaveLength(1);
      const ids = Array.from({ length: ORDERS / DAYS }, (__, index) => day + index * DAYS);
      expect(await idsOf(input(directory))).toEqual(ids);
    }
  },
);
