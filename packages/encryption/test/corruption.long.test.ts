import { seededRandom } from "@quorate/runtime";
import { MemoryFileSystem } from "@quorate/runtime/testing";
import { describe, expect, it } from "vitest";
import { diskWith, flipped, PATH, readAll, storedBytes } from "../sim/stored-files.ts";
import { EncryptedFileSystem, isEncrypted, secretKey } from "../src/index.ts";
import { version1File } from "./version-1-file.ts";

const keys = secretKey("test", Buffer.alloc(32, 1));
const HEADER_BYTES = 8_192;

/** Returns the stored bytes of a file whose writes were all made durable. */
async function syncedFile({ writes = 3, method = "write", isClosed = true } = {}) {
  const disk = new MemoryFileSystem();
  const file = await new EncryptedFileSystem({ keys, fileSystem: disk }).open(PATH, {
    create: "new",
  });
  for (let at = 0; at < writes; at++) await file[method](Buffer.from("soup;"), at * 5);
  if (method === "write") await file.sync();
  if (isClosed) await file.close();
  return { stored: storedBytes(disk), text: "soup;".repeat(writes) };
}

/** Returns the contents or the error code, and requires that reading does not modify the file. */
async function outcome(stored, options = {}) {
  const disk = await diskWith(stored);
  const files = new EncryptedFileSystem({ keys, fileSystem: disk, ...options });
  const result = await readAll(files).then(String, (error) => error.code);
  if (!storedBytes(disk).equals(stored)) throw new Error("reading modified the file");
  return result;
}

/** Flips each byte of the frames and every `step`th of the header. Some flips are harmless. */
async function expectFlipsDetected({ stored, text }, step) {
  const outcomes = new Set();
  for (let at = 0; at < stored.length; at += at < HEADER_BYTES ? step : 1) {
    outcomes.add(await outcome(flipped(stored, at), { allowPlain: true }));
  }
  expect(outcomes).toEqual(new Set([text, "damaged"]));
}

describe.each([
  { method: "write", isClosed: true },
  { method: "write", isClosed: false },
  { method: "writeDurably", isClosed: false },
])("a file that is durable through $method (closed: $isClosed)", (how) => {
  it("reports a flipped bit in any frame as damaged", async () => {
    const { stored } = await syncedFile(how);
    for (let at = HEADER_BYTES; at < stored.length; at++) {
      expect(await outcome(flipped(stored, at))).toBe("damaged");
    }
  });

  it("reports truncation to any size as damaged", async () => {
    const { stored } = await syncedFile(how);
    for (let size = stored.length - 1; size > 0; size -= size > HEADER_BYTES ? 1 : 256) {
      expect(await outcome(stored.subarray(0, size))).toBe("damaged");
    }
    expect(await outcome(Buffer.alloc(0))).toBe("damaged");
  });
});

it("a sync restores a lost sync mark, although a torn frame has proved the same", async () => {
  const { stored } = await syncedFile({ method: "writeDurably" });
  const disk = await diskWith(flipped(stored, stored.length - 1).fill(0, 4_096, HEADER_BYTES));
  const file = await new EncryptedFileSystem({ keys, fileSystem: disk }).open(PATH);
  await file.sync();
  expect(await outcome(storedBytes(disk))).toBe("soup;soup;");
  expect(await outcome(storedBytes(disk).subarray(0, -1))).toBe("damaged");
});

it("a flipped bit in a file with index frames never gives other contents", async () => {
  await expectFlipsDetected(await syncedFile({ writes: 66 }), 61);
});

it("a flipped bit in any byte never gives other contents", async () => {
  await expectFlipsDetected(await syncedFile({ isClosed: false }), 1);
});

it("one corrupt key slot is harmless, and two are damaged rather than unencrypted", async () => {
  const { stored, text } = await syncedFile();
  for (const at of [0, 100, 2_048, 2_148]) expect(await outcome(flipped(stored, at))).toBe(text);
  const zeroed = Buffer.from(stored).fill(0, 0, 4_096);
  for (const bytes of [flipped(flipped(stored, 0), 2_048), zeroed]) {
    expect(await outcome(bytes, { allowPlain: true })).toBe("damaged");
    const disk = await diskWith(bytes);
    expect(await isEncrypted(PATH, disk)).toBe(true);
    expect(await new EncryptedFileSystem({ keys, fileSystem: disk }).encrypt(PATH)).toBe(false);
  }
});

it("a key service that fails or returns a wrong key causes io-error, not damaged", async () => {
  const { stored } = await syncedFile();
  const failures = [
    () => Promise.reject(new Error("unavailable")),
    () => Promise.reject(undefined),
    async () => "not bytes",
    async () => Buffer.alloc(32),
  ];
  for (const unwrap of failures) {
    expect(await outcome(stored, { keys: { ...keys, unwrap } })).toBe("io-error");
  }
});

it("frames that a failed sync left in the page cache are written again after reopening", async () => {
  const disk = new MemoryFileSystem();
  const open = (options) => new EncryptedFileSystem({ keys, fileSystem: disk }).open(PATH, options);
  const first = await open({ create: "new" });
  await first.writeDurably(Buffer.from("one"), 0);
  await first.write(Buffer.from("two"), 3);
  const operations = [];
  disk.onOperation = ({ operation }) => {
    if (operation === "sync" && operations.push(operation) === 1) throw new Error("EIO");
    if (operation === "write") operations.push(operation);
  };
  await expect(first.sync()).rejects.toThrow("EIO");
  await expect(first.sync()).rejects.toThrow("EIO");
  await (await open()).sync();
  expect(operations).toEqual(["sync", "write", "sync", "write"]);
});

describe("a file of format version 1", () => {
  const writes = ["a".repeat(600), "b".repeat(600)];

  it("reports a flipped bit in its key slot or its last write as damaged", async () => {
    const stored = await version1File(keys, writes);
    expect(await outcome(stored)).toBe(writes.join(""));
    expect(await outcome(flipped(stored, 2_048), { allowPlain: true })).toBe("damaged");
    for (let at = 4_096; at < stored.length; at += 7) {
      expect(await outcome(flipped(stored, at))).toBe("damaged");
    }
  });

  it("ignores a torn last write", async () => {
    const stored = await version1File(keys, writes);
    expect(await outcome(stored.subarray(0, -1))).toBe(writes[0]);
    expect(await outcome(Buffer.from(stored).fill(0, 5_120))).toBe(writes[0]);
  });

  it("ignores a write that tears after a repair, with its magic number in two sectors", async () => {
    const first = "a".repeat(950);
    const torn = (await version1File(keys, [first, "b".repeat(600)])).subarray(0, -100);
    for (let seed = 1; seed <= 150; seed++) {
      const disk = await diskWith(torn);
      const file = await new EncryptedFileSystem({ keys, fileSystem: disk }).open(PATH);
      await file.write(Buffer.alloc(200, "c"), first.length);
      disk.crash(seededRandom(seed));
      expect(await outcome(storedBytes(disk))).toMatch(/^a{950}(c{200})?$/);
    }
  });
});

it("finds the proof that a corrupt frame was durable megabytes after it", async () => {
  const disk = new MemoryFileSystem();
  const file = await new EncryptedFileSystem({ keys, fileSystem: disk }).open(PATH, {
    create: "new",
  });
  await file.writeDurably(Buffer.alloc(2_200_000, 1), 0);
  // Without its sync mark, only a later frame distinguishes corruption from a torn write.
  const corrupted = () => flipped(flipped(storedBytes(disk), 4_096), HEADER_BYTES);
  expect(await outcome(corrupted())).toBe("");
  await file.write(Buffer.from("later"), 0);
  expect(await outcome(corrupted())).toBe("damaged");
});
