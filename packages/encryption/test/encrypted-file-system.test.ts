import { generateKeyPairSync } from "node:crypto";
import { FileSystemError, seededRandom } from "@quorate/runtime";
import { fileSystemCompliance } from "@quorate/runtime/compliance";
import { renderMetrics } from "@quorate/runtime/metrics";
import { MemoryFileSystem } from "@quorate/runtime/testing";
import { describe, expect, it } from "vitest";
import { EncryptedFileSystem, isEncrypted, rsaKeys, secretKey } from "../src/index.ts";

const pair = () => generateKeyPairSync("rsa", { modulusLength: 2_048 }).privateKey;
const RING = { old: pair(), new: pair() };
const KEYS = rsaKeys(RING, { current: "old" });

async function setUp(options = {}) {
  const disk = new MemoryFileSystem();
  await disk.makeDirectory("/directory");
  const fileSystem = new EncryptedFileSystem({ keys: KEYS, fileSystem: disk, ...options });
  return { disk, fileSystem, directory: "/directory" };
}

async function bytesOf(file) {
  const into = Buffer.alloc(await file.size());
  await file.read(into, 0);
  return into;
}

const textOf = async (file) => (await bytesOf(file)).toString();

fileSystemCompliance("EncryptedFileSystem", setUp);

describe("EncryptedFileSystem", () => {
  it("counts its open files for Prometheus", async () => {
    const { fileSystem: files } = await setUp();
    await files.open("/directory/a", { create: "new" });
    expect(await renderMetrics({ files })).toContain('encryption_open_files{name="files"} 1\n');
  });

  it("stores no plaintext, and reads the file back with the key", async () => {
    const { disk, fileSystem } = await setUp();
    const file = await fileSystem.open("/directory/a", { create: "new" });
    const secret = "the recipe of the soup ".repeat(20_000);
    await file.writeDurably(Buffer.from(secret), 0);
    await file.close();
    const stored = await disk.open("/directory/a");
    expect(await textOf(stored)).not.toContain("recipe");

    const again = new EncryptedFileSystem({ keys: KEYS, fileSystem: disk });
    expect(await textOf(await again.open("/directory/a"))).toBe(secret);
  });

  it("rotates a file that another instance has open, without losing its writes", async () => {
    const { disk, fileSystem } = await setUp();
    const file = await fileSystem.open("/directory/a", { create: "new" });
    await file.writeDurably(Buffer.from("one,"), 0);
    const rotating = new EncryptedFileSystem({
      keys: rsaKeys(RING, { current: "new" }),
      fileSystem: disk,
    });
    expect([await rotating.rotate("/directory/a"), await rotating.rotate("/directory/a")]).toEqual([
      true,
      false,
    ]);
    await file.writeDurably(Buffer.from("two"), 4);
    await file.close();
    const keys = rsaKeys({ new: RING.new }, { current: "new" });
    const later = new EncryptedFileSystem({ keys, fileSystem: disk });
    expect(await textOf(await later.open("/directory/a"))).toBe("one,two");
    expect(await textOf(await fileSystem.open("/directory/a"))).toBe("one,two");
    const lost = rsaKeys({ old: RING.old }, { current: "old" });
    const without = new EncryptedFileSystem({ keys: lost, fileSystem: disk });
    await expect(without.open("/directory/a")).rejects.toThrow('key "new" not found');
  });

  it("rotateAll misses no file that is concurrently created or renamed", async () => {
    const { disk } = await setUp();
    let current = "old";
    const keys = {
      wrap: (key) => rsaKeys(RING, { current }).wrap(key),
      unwrap: (wrapped) => KEYS.unwrap(wrapped),
    };
    const fileSystem = new EncryptedFileSystem({ keys, fileSystem: disk });
    const make = async (name) => {
      await (await fileSystem.open(`/directory/${name}.part`, { create: "new" })).close();
      await fileSystem.rename(`/directory/${name}.part`, `/directory/${name}`);
    };
    for (const name of ["a", "b"]) await make(name);
    const making = ["c", "d", "e", "f"].map(make); // These use the old key, and are in flight.
    current = "new";
    const list = async () => (await disk.list("/directory")).map((name) => `/directory/${name}`);
    await fileSystem.rotateAll(async () => {
      const names = await list();
      making.push(make(`g${making.length}`)); // This file is not in the listing.
      return names;
    });
    const later = new EncryptedFileSystem({
      keys: rsaKeys({ new: RING.new }, { current: "new" }),
      fileSystem: disk,
    });
    await Promise.all(making);
    const names = await list();
    expect(names).toHaveLength(8);
    for (const name of names) await (await later.open(name)).close();
  });

  it("encrypt() loses nothing if any of its operations fails", async () => {
    const bytes = Buffer.concat([
      Buffer.from("the recipe of the soup ".repeat(100_000)),
      Buffer.alloc(3_000_000),
    ]);
    let steps = 0;
    for (let isDone = false; !isDone; steps++) {
      let left = Infinity;
      const disk = new MemoryFileSystem();
      disk.onOperation = () => {
        if (left-- === 0) throw new FileSystemError("no-space", "/directory", "the disk is full");
      };
      await disk.makeDirectory("/directory");
      const plain = await disk.open("/directory/a", { create: "new" });
      await plain.write(bytes, 0);
      const fileSystem = new EncryptedFileSystem({ keys: KEYS, fileSystem: disk });
      left = steps;
      isDone = await fileSystem.encrypt("/directory/a").catch(() => false);
      left = Infinity;
      if (!isDone) await fileSystem.encrypt("/directory/a");
      expect(await fileSystem.encrypt("/directory/a")).toBe(false);
      expect([await disk.list("/directory"), await isEncrypted("/directory/a", disk)]).toEqual([
        ["a"],
        true,
      ]);
      expect((await bytesOf(await fileSystem.open("/directory/a"))).equals(bytes)).toBe(true);
    }
    expect(steps).toBeGreaterThan(10);
  });

  it("discarded writes never return, even if the repair that removed them was killed", async () => {
    const keys = secretKey("a", Buffer.alloc(32, 1));
    for (let seed = 1; seed <= 30; seed++) {
      const { disk, fileSystem } = await setUp({ keys });
      const reopen = () => {
        disk.kill();
        return new EncryptedFileSystem({ keys, fileSystem: disk }).open("/directory/a");
      };
      const file = await fileSystem.open("/directory/a", { create: "new" });
      await file.writeDurably(Buffer.from("kept"), 0);
      await disk.syncDirectory("/directory");
      const tornAt = disk.file("/directory/a").size;
      await file.write(Buffer.from("torn"), 4);
      await file.write(Buffer.from("lost"), 0);
      // A power loss has kept the second write, and torn the first.
      disk.file("/directory/a").sync();
      disk.file("/directory/a").flipBit(tornAt, 0);

      disk.onOperation = ({ operation, path }) => {
        if (operation === "sync") throw new FileSystemError("io-error", path, "killed");
      };
      await expect((await reopen()).write(Buffer.from("none"), 4)).rejects.toThrow("killed");
      disk.onOperation = () => {};
      await (await reopen()).write(Buffer.from("next"), 4);
      disk.crash(seededRandom(seed));
      expect(await textOf(await reopen())).toMatch(/^kept(next)?$/);
    }
  });

  it("names the key if it differs from the one that encrypted the file", async () => {
    const { disk, fileSystem } = await setUp();
    await (await fileSystem.open("/directory/a", { create: "new" })).close();
    const keys = rsaKeys({ old: RING.new }, { current: "old" });
    const other = new EncryptedFileSystem({ keys, fileSystem: disk });
    await expect(other.open("/directory/a")).rejects.toThrow(
      '/directory/a cannot be decrypted: the data was encrypted with a different key named "old"',
    );
  });

  it("a file that was encrypted with secretKey needs the same secret", async () => {
    const { disk } = await setUp();
    const by = (byte) =>
      new EncryptedFileSystem({ keys: secretKey("s", Buffer.alloc(32, byte)), fileSystem: disk });
    const file = await by(1).open("/directory/a", { create: "new" });
    await file.write(Buffer.from("soup"), 0);
    expect(await textOf(await by(1).open("/directory/a"))).toBe("soup");
    await expect(by(2).open("/directory/a")).rejects.toThrow("/directory/a cannot be decrypted");
  });

  it("opens unencrypted files only with allowPlain", async () => {
    const { disk, fileSystem } = await setUp();
    await (await disk.open("/directory/plain", { create: "new" })).write(Buffer.from("soup"), 0);
    await expect(fileSystem.open("/directory/plain")).rejects.toThrow("is not encrypted");
    const both = new EncryptedFileSystem({ keys: KEYS, fileSystem: disk, allowPlain: true });
    expect(await textOf(await both.open("/directory/plain"))).toBe("soup");
  });

  it("rejects invalid arguments, and never prints a secret", async () => {
    const { fileSystem } = await setUp();
    const file = await fileSystem.open("/directory/a", { create: "new" });
    const calls = [
      [() => new EncryptedFileSystem({ key: KEYS }), "unknown option"],
      [() => new EncryptedFileSystem({ keys: "hunter2" }), "keys must be a KeyService"],
      [() => new EncryptedFileSystem({ keys: KEYS, allowPlain: "false" }), "allowPlain must be"],
      [() => secretKey("a", "hunter2"), "secret must be 32 bytes"],
      [() => rsaKeys({ a: "hunter2" }, { current: "a" }), "must be a private RSA key"],
      [() => rsaKeys(RING, { current: "constructor" }), "not found"],
      [() => fileSystem.open("/directory/b", { create: true }), "create must be"],
      [() => file.write("text", 0), "the buffer must be"],
      [() => file.writeDurably(Buffer.alloc(1), Number.NaN), "position must be"],
      [() => file.read(Buffer.alloc(1), -1), "position must be"],
      [() => file.truncate(), "size must be"],
    ];
    for (const [call, message] of calls) {
      const error = await Promise.resolve()
        .then(call)
        .catch((thrown) => thrown);
      expect(error).toMatchObject({
        code: "invalid-option",
        message: expect.stringContaining(message),
      });
      expect(error.message).not.toContain("hunter2");
    }
  });
});
