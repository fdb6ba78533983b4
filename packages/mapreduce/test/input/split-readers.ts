import type { Input, RecordBatch, Split } from "../../src/input/input.ts";
import { MemoryDisk } from "../../src/testing/index.ts";

export function diskWith(files: Readonly<Record<string, string | Uint8Array>>): MemoryDisk {
  const disk = new MemoryDisk();
  for (const [path, content] of Object.entries(files)) {
    disk.makeDirectory(path.slice(0, path.lastIndexOf("/")));
    const file = disk.create(path);
    file.append(Buffer.from(content));
    file.close();
  }
  return disk;
}

export function textsOf({ bytes, starts, ends, count }: RecordBatch): string[] {
  return Array.from({ length: count }, (_, index) =>
    Buffer.from(bytes.subarray(starts[index], ends[index])).toString(),
  );
}

export async function readSplit(
  input: Input,
  split: Split,
  maxRecordBytes = 1e6,
): Promise<string[]> {
  const records: string[] = [];
  for await (const batch of input.read(split, { maxRecordBytes })) records.push(...textsOf(batch));
  return records;
}

export async function readAll(input: Input, splitBytes = 1e6): Promise<string[]> {
  const splits = await input.splits({ splitBytes });
  return (await Promise.all(splits.map((split) => readSplit(input, split)))).flat();
}
