import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { parquetWriteBuffer } from "hyparquet-writer";
import { onTestFinished } from "vitest";
import type { Input } from "../../src/index.ts";
import { RecordView } from "../../src/job/record-view.ts";

/** Creates a temporary directory with a Parquet file of one row for each path. */
export function tableOf(files: Readonly<Record<string, object>>): string {
  const directory = mkdtempSync(join(tmpdir(), "quorate-table-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  for (const [path, row] of Object.entries(files)) writeRow(join(directory, path), row);
  return directory;
}

export function writeRow(path: string, row: object): void {
  const columnData = Object.entries(row).map(([name, value]) => ({ name, data: [value] }));
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, Buffer.from(parquetWriteBuffer({ columnData })));
}

/** Reads every split after sending it through JSON, as a worker does. */
export async function rowsOf(input: Input): Promise<unknown[]> {
  const rows: unknown[] = [];
  for (const split of JSON.parse(JSON.stringify(await input.splits({ splitBytes: 2 ** 20 })))) {
    await input.describe!(split);
    const record = new RecordView(split.file);
    for await (const batch of input.read(split, { maxRecordBytes: 2 ** 20 })) {
      record.useBatch(batch);
      for (let index = 0; index < batch.count; index++) {
        record.moveTo(index);
        rows.push(record.json());
      }
    }
  }
  return rows;
}
