/** Access to the bytes on a memory disk, for the simulation and the tests. */
import type { File, FileSystem } from "@quorate/runtime";
import { MemoryFileSystem } from "@quorate/runtime/testing";

export const PATH = "/file";

/** Returns a copy of the bytes that are stored at `PATH`. */
export function storedBytes(disk: MemoryFileSystem): Buffer {
  const file = disk.file(PATH);
  const bytes = Buffer.alloc(file.size);
  file.read(bytes, 0);
  return bytes;
}

/** Returns a new disk that has `bytes` durably at `PATH`. */
export async function diskWith(bytes: Uint8Array): Promise<MemoryFileSystem> {
  const disk = new MemoryFileSystem();
  const file = await disk.open(PATH, { create: "new" });
  await file.writeDurably(bytes, 0);
  await file.close();
  await disk.syncDirectory("/");
  return disk;
}

export async function contentOf(file: File): Promise<Buffer> {
  const bytes = Buffer.alloc(await file.size(), 0xee);
  return bytes.subarray(0, await file.read(bytes, 0));
}

/** Opens, reads and closes the file at `PATH`. */
export async function readAll(fileSystem: FileSystem): Promise<Buffer> {
  const file = await fileSystem.open(PATH);
  try {
    return await contentOf(file);
  } finally {
    await file.close();
  }
}

/** Returns a copy of `bytes` with one bit flipped. */
export function flipped(bytes: Buffer, at: number): Buffer {
  const copy = Buffer.from(bytes);
  copy.writeUInt8(copy.readUInt8(at) ^ (1 << (at % 8)), at);
  return copy;
}
