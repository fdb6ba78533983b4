import { Readable } from "node:stream";
import { MemoryFileSystem } from "@quorate/runtime/testing";
import { expect, it, onTestFinished, vi } from "vitest";
import { NumberedKeys } from "../sim/numbered-keys.ts";
import { contentOf, diskWith, flipped, PATH, readAll, storedBytes } from "../sim/stored-files.ts";
import { EncryptedFileSystem, encryptedObjects } from "../src/index.ts";
import { version1File } from "./version-1-file.ts";

/** An open file that contains "one,". */
async function setUp(version = 2) {
  const keys = new NumberedKeys();
  const disk =
    version === 1 ? await diskWith(await version1File(keys, ["one,"])) : new MemoryFileSystem();
  const files = new EncryptedFileSystem({ keys, fileSystem: disk });
  const file = await files.open(PATH, { create: version === 1 ? "existing" : "new" });
  await file.writeDurably(Buffer.from("one,"), 0);
  await disk.syncDirectory("/");
  return { keys, disk, files, file };
}

/** Reads a copy of a file with only one key. Returns the contents or the error code. */
async function readWithKey(number, stored) {
  const keys = Object.assign(new NumberedKeys(), { oldest: number, current: number });
  const files = new EncryptedFileSystem({ keys, fileSystem: await diskWith(stored) });
  return readAll(files).then(String, (error) => error.code);
}

it.each([1, 2])("version %i: the old key opens neither slot nor later writes", async (version) => {
  const { keys, disk, files, file } = await setUp(version);
  const oldSlots = storedBytes(disk).subarray(0, 4_096);
  expect(await files.rotate(PATH)).toBe(false);
  keys.current++;
  expect([await files.rotate("/./file"), await files.rotate(PATH)]).toEqual([true, false]);
  await file.writeDurably(Buffer.from("two"), 4);
  const stored = storedBytes(disk);
  for (const copy of [stored, flipped(stored, 100), flipped(stored, 2_148)]) {
    expect([await readWithKey(0, copy), await readWithKey(1, copy)]).toEqual([
      "io-error",
      "one,two",
    ]);
  }
  stored.set(oldSlots);
  expect(await readWithKey(0, stored)).toBe("damaged");
});

it("a rotation that is killed at any step is completed by the next one", async () => {
  for (let steps = 0, isDone = false; !isDone; steps++) {
    const { keys, disk, files } = await setUp();
    keys.current++;
    let remaining = steps;
    disk.onOperation = () => {
      if (remaining-- <= 0) throw new Error("killed");
    };
    isDone = await files.rotate(PATH).catch(() => false);
    disk.onOperation = () => {};
    await new EncryptedFileSystem({ keys, fileSystem: disk }).rotate(PATH);
    disk.crash();
    expect(storedBytes(disk).includes("key-0")).toBe(false);
    expect(await readWithKey(1, storedBytes(disk))).toBe("one,");
  }
});

it("a file can be rotated any number of times, with a warning if it runs out of data keys", async () => {
  const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  const { keys, disk, files, file } = await setUp();
  const rotate = async () => {
    keys.current++;
    await files.rotate(PATH);
  };
  for (let count = 0; count < 40; count++) await rotate();
  expect(warn).not.toHaveBeenCalled();
  for (let count = 0; count < 20; count++) {
    await file.writeDurably(Buffer.from("x"), 4 + count);
    await rotate();
  }
  expect(warn.mock.lastCall?.[1]).toMatchObject({ code: "QUORATE_DATA_KEYS_FULL" });
  expect(await readWithKey(60, storedBytes(disk))).toBe(`one,${"x".repeat(20)}`);
});

it("a write fails rather than use a data key that another instance has pruned", async () => {
  const { keys, disk, files, file } = await setUp();
  keys.current++;
  await files.rotate(PATH);
  const other = new EncryptedFileSystem({ keys, fileSystem: disk });
  for (keys.current = 2; keys.current <= 20; keys.current++) await other.rotate(PATH);
  await expect(file.write(Buffer.from("two"), 4)).rejects.toThrow("reopen the file");
  expect(String(await contentOf(file))).toBe("one,");
});

it("rotateAll rotates the other files before it reports a corrupt one", async () => {
  const { keys, disk, files } = await setUp();
  const corrupt = flipped(flipped(storedBytes(disk), 100), 2_148);
  await (await disk.open("/corrupt", { create: "new" })).write(corrupt, 0);
  await (await disk.open("/torn", { create: "new" })).write(corrupt.subarray(0, 512), 0);
  keys.current++;
  await expect(files.rotateAll(async () => [PATH, "/corrupt", "/torn"])).rejects.toMatchObject({
    code: "damaged",
    message: "/corrupt is damaged: its key slots are corrupt or missing",
  });
  expect(await readWithKey(1, storedBytes(disk))).toBe("one,");
});

it("rotateAll descends into directories, and rejects a list without any existing path", async () => {
  const { keys, files } = await setUp();
  await files.makeDirectory("/a/b");
  await (await files.open("/a/b/c", { create: "new" })).close();
  keys.current++;
  await expect(files.rotateAll(async () => ["c"])).rejects.toMatchObject({ code: "not-found" });
  await expect(files.rotateAll(async () => "/a")).rejects.toMatchObject({ code: "invalid-option" });
  expect(await files.rotateAll(async () => [])).toBe(0);
  expect(await files.rotateAll(async () => ["/a", PATH, "/removed"])).toBe(2);
});

it.each([
  ["is denied", () => Promise.reject(new Error("denied"))],
  ["returns another key", async () => Buffer.alloc(32)],
])("nothing is replaced if unwrapping the new key %s", async (_, unwrapNew) => {
  const { keys, disk } = await setUp();
  const broken = {
    wrap: (key) => keys.wrap(key),
    unwrap: (wrapped) => (wrapped.keyId === "key-0" ? keys.unwrap(wrapped) : unwrapNew()),
  };
  const files = new EncryptedFileSystem({ keys: broken, fileSystem: disk });
  let object = [];
  const put = async (_name, chunks) => {
    const received = [];
    for await (const chunk of chunks) received.push(chunk);
    object = received;
  };
  const objects = encryptedObjects({ put, get: () => Readable.from(object) }, { keys: broken });
  await objects.put("object", Readable.from([Buffer.from("one")]));
  await (await disk.open("/plain", { create: "new" })).write(Buffer.from("one"), 0);
  const before = [storedBytes(disk), object];
  keys.current++;
  await expect(files.rotate(PATH)).rejects.toThrow("fails to unwrap");
  await expect(files.encrypt("/plain")).rejects.toThrow("fails to unwrap");
  await expect(objects.rotate("object")).rejects.toThrow("fails to unwrap");
  expect([storedBytes(disk), object]).toEqual(before);
  expect(String(await contentOf(await disk.open("/plain")))).toBe("one");
});

it("a file that is truncated inside its magic string is damaged", async () => {
  const stored = storedBytes((await setUp()).disk);
  for (let size = 0; size <= 20; size++)
    expect(await readWithKey(0, stored.subarray(0, size))).toBe("damaged");
});
