import { seededRandom } from "@quorate/runtime";
import { type Fault, MemoryFileSystem } from "@quorate/runtime/testing";
import { openWal, type Wal, type WalOptions } from "../src/index.ts";

export const SEGMENT_HEADER = 64;
export const BATCH_HEADER = 48;

/** Stored size of a record of `length` bytes. */
export function stored(length: number): number {
  return 8 + Math.ceil(length / 8) * 8;
}

export function segment(number: number): string {
  return `${String(number).padStart(16, "0")}.wal`;
}

/** Opens the log in /log of `disk`. */
export function open(
  disk: MemoryFileSystem,
  { seed = 1, ...options }: Partial<WalOptions> & { readonly seed?: number } = {},
): Promise<Wal> {
  const random = seededRandom(seed);
  return openWal(
    { directory: "/log", segmentBytes: 1_024, ...options },
    { fileSystem: disk, random },
  );
}

/** Creates a disk with a log of these batches, then closes the log or kills the process. */
export async function diskWith(
  batches: readonly (readonly string[])[],
  { closed = true, ...options }: Parameters<typeof open>[1] & { readonly closed?: boolean } = {},
): Promise<MemoryFileSystem> {
  const disk = new MemoryFileSystem();
  const wal = await open(disk, options);
  for (const batch of batches) await wal.append(batch.map((record) => Buffer.from(record)));
  if (closed) await wal.close();
  else disk.kill();
  return disk;
}

export async function recordsOf(wal: Wal): Promise<string[]> {
  const records: string[] = [];
  for await (const { record } of wal.read(wal.firstIndex)) {
    records.push(Buffer.from(record).toString());
  }
  return records;
}

/** The bytes of a file as they are on disk. */
export function bytesOf(disk: MemoryFileSystem, path: string): Uint8Array {
  const file = disk.file(path);
  const bytes = new Uint8Array(file.size);
  file.read(bytes, 0);
  return bytes;
}

/** A snapshot of the log's files, for asserting that nothing changed. */
export async function contentOf(disk: MemoryFileSystem): Promise<Map<string, string>> {
  const names = await disk.list("/log");
  return new Map(
    names.map((name) => [name, Buffer.from(bytesOf(disk, `/log/${name}`)).toString("base64")]),
  );
}

/** Blocks the next `operation` on `disk` until `resume` is called. */
export function pauseNext(disk: MemoryFileSystem, operation: Fault["operation"]) {
  let resume!: () => void;
  const resumed = new Promise<void>((resolve) => (resume = resolve));
  const reached = new Promise<void>((resolve) => {
    disk.onOperation = (attempt) => {
      if (attempt.operation !== operation) return undefined;
      disk.onOperation = () => {};
      resolve();
      return resumed;
    };
  });
  return { reached, resume };
}
