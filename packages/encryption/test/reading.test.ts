import { randomBytes } from "node:crypto";
import { MemoryFileSystem } from "@quorate/runtime/testing";
import { expect, it, vi } from "vitest";
import { contentOf, flipped, PATH, readAll, storedBytes } from "../sim/stored-files.ts";
import { EncryptedFileSystem, type KeyService, secretKey } from "../src/index.ts";

const MIB = 1_048_576;
const KEYS = secretKey("test", Buffer.alloc(32, 1));

async function diskWithFile(content) {
  const disk = new MemoryFileSystem();
  const files = new EncryptedFileSystem({ keys: KEYS, fileSystem: disk });
  const file = await files.open(PATH, { create: "new" });
  await file.writeDurably(content, 0);
  await file.close();
  return disk;
}

it("opening reads under 1% of a file, and reopening reads only its header", async () => {
  const content = randomBytes(9 * MIB);
  const disk = await diskWithFile(content);
  const read = vi.spyOn(disk.file(PATH), "read");
  const bytesRead = () => read.mock.results.reduce((sum, { value }) => sum + value, 0);
  const keys = { ...KEYS, unwrap: vi.fn<KeyService["unwrap"]>((wrapped) => KEYS.unwrap(wrapped)) };
  const files = new EncryptedFileSystem({ keys, fileSystem: disk });
  await (await files.open(PATH)).close();
  expect(bytesRead()).toBeLessThan(content.length / 100);
  expect(read.mock.calls.length).toBeLessThan(25);

  read.mockClear();
  const into = Buffer.alloc(MIB);
  for (let at = 0; at < content.length; at += MIB) {
    const file = await files.open(PATH);
    await file.read(into, at);
    await file.close();
    expect(into.equals(content.subarray(at, at + MIB))).toBe(true);
  }
  expect(bytesRead()).toBeLessThan(1.02 * content.length);
  expect(keys.unwrap).toHaveBeenCalledOnce();
});

it("a reopened file shows changes and corruption from while it was closed", async () => {
  const disk = await diskWithFile(Buffer.from("one"));
  const files = new EncryptedFileSystem({ keys: KEYS, fileSystem: disk });
  expect(String(await readAll(files))).toBe("one");
  const other = await new EncryptedFileSystem({ keys: KEYS, fileSystem: disk }).open(PATH);
  await other.writeDurably(Buffer.from("two"), 0);
  await other.close();
  expect(String(await readAll(files))).toBe("two");
  disk.file(PATH).write(storedBytes(await diskWithFile(Buffer.alloc(78, "x"))), 0);
  expect(String(await readAll(files))).toBe("x".repeat(78));
  const stored = storedBytes(disk);
  disk.file(PATH).write(flipped(stored, stored.length - 1), 0);
  await expect(readAll(files)).rejects.toMatchObject({ code: "damaged" });
});

it("a durable write survives a power loss although an earlier write was slow", async () => {
  const disk = await diskWithFile(Buffer.from("a"));
  await disk.syncDirectory("/");
  const open = () => new EncryptedFileSystem({ keys: KEYS, fileSystem: disk }).open(PATH);
  const file = await open();
  disk.onOperation = () => {
    disk.onOperation = () => {};
    return new Promise((resolve) => setImmediate(resolve));
  };
  const slow = file.write(Buffer.from("b"), 1);
  await file.writeDurably(Buffer.from("c"), 2);
  disk.crash();
  await slow;
  expect(String(await contentOf(await open()))).toBe("abc");
});
