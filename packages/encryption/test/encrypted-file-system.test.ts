import { generateKeyPairSync } from "node:crypto";
import { FileSystemError } from "@quorate/runtime";
import { fileSystemCompliance } from "@quorate/runtime/compliance";
import { MemoryFileSystem } from "@quorate/runtime/testing";
import { describe, expect, it } from "vitest";
import { EncryptedFileSystem, isEncrypted, rsaKeys, secretKey } from "../src/index.ts";

const pair = () => generateKeyPairSync("rsa", { modulusLength: 2_048 }).privateKey;
const RING = { old: pair(), new: pair() };
const KEYS = rsaKeys(RING, { current: "old" });

async function world(options = {}) {
  const disk = new MemoryFileSystem();
  await disk.makeDirectory("/folder");
  const fileSystem = new EncryptedFileSystem({ keys: KEYS, fileSystem: disk, ...options });
  return { disk, fileSystem, directory: "/folder" };
}

async function textOf(file) {
  const into = Buffer.alloc(await file.size());
  await file.read(into, 0);
  return into.toString();
}

fileSystemCompliance("EncryptedFileSystem", world);

describe("EncryptedFileSystem", () => {
  it("keeps no byte of a file readable, and reads it again with the key", async () => {
    const { disk, fileSystem } = await world();
    const file = await fileSystem.open("/folder/a", { create: "new" });
    const secret = "the recipe of the soup ".repeat(20_000);
    await file.writeDurably(Buffer.from(secret), 0);
    await file.close();
    const stored = await disk.open("/folder/a");
    expect(await textOf(stored)).not.toContain("recipe");

    const again = new EncryptedFileSystem({ keys: KEYS, fileSystem: disk });
    expect(await textOf(await again.open("/folder/a"))).toBe(secret);
  });

  it("says that a file is damaged wherever a byte of it was changed, and never reads anything else", async () => {
    const { disk, fileSystem } = await world();
    const file = await fileSystem.open("/folder/a", { create: "new" });
    for (let at = 0; at < 5; at++) await file.writeDurably(Buffer.from(`write ${at};`), at * 8);
    await file.close();
    const plain = "write 0;write 1;write 2;write 3;write 4;";
    const stored = await disk.open("/folder/a");
    const length = await stored.size();
    let found = 0;
    for (let at = 4_096; at < length; at++) {
      const byte = new Uint8Array(1);
      await stored.read(byte, at);
      await stored.write(Uint8Array.of(byte[0] ^ 1), at);
      const copy = new EncryptedFileSystem({ keys: KEYS, fileSystem: await copyOf(disk) });
      const text = await copy
        .open("/folder/a")
        .then(textOf)
        .catch((error) => error.code);
      // The last write may have torn when the machine stopped: then it is not there.
      if (text === "damaged") found++;
      else expect(text).toBe(plain.slice(0, 32));
      await stored.write(byte, at);
    }
    expect(found).toBeGreaterThan(0.7 * (length - 4_096));
  });

  it("gives files another key while they are open; the old one is not needed any more", async () => {
    const { disk, fileSystem } = await world();
    const file = await fileSystem.open("/folder/a", { create: "new" });
    await file.writeDurably(Buffer.from("one,"), 0);
    const rotating = new EncryptedFileSystem({
      keys: rsaKeys(RING, { current: "new" }),
      fileSystem: disk,
    });
    expect([await rotating.rotate("/folder/a"), await rotating.rotate("/folder/a")]).toEqual([
      true,
      false,
    ]);
    await file.writeDurably(Buffer.from("two"), 4);
    await file.close();
    const keys = rsaKeys({ new: RING.new }, { current: "new" });
    const later = new EncryptedFileSystem({ keys, fileSystem: disk });
    expect(await textOf(await later.open("/folder/a"))).toBe("one,two");
    await expect(fileSystem.open("/folder/a").then(textOf)).resolves.toBe("one,two");
    const lost = rsaKeys({ old: RING.old }, { current: "old" });
    const without = new EncryptedFileSystem({ keys: lost, fileSystem: disk });
    await expect(without.open("/folder/a")).rejects.toThrow('there is no key "new"');
  });

  it("gives all files another key while others are made and renamed, and misses none", async () => {
    const { disk } = await world();
    let current = "old";
    const keys = {
      wrap: (key) => rsaKeys(RING, { current }).wrap(key),
      unwrap: (wrapped) => KEYS.unwrap(wrapped),
    };
    const fileSystem = new EncryptedFileSystem({ keys, fileSystem: disk });
    const make = async (name) => {
      await (await fileSystem.open(`/folder/${name}.part`, { create: "new" })).close();
      await fileSystem.rename(`/folder/${name}.part`, `/folder/${name}`);
    };
    for (const name of ["a", "b"]) await make(name);
    const making = ["c", "d", "e", "f"].map(make); // by the old key, and not there yet
    current = "new";
    const list = async () => (await disk.list("/folder")).map((name) => `/folder/${name}`);
    await fileSystem.rotateAll(async () => {
      const names = await list();
      making.push(make(`g${making.length}`)); // renamed after it was listed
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

  it("encrypts files that are there in one step: broken off at any moment, nothing is lost", async () => {
    const text = `${"the recipe of the soup ".repeat(100_000)}${"\0".repeat(3_000_000)}`;
    let steps = 0;
    for (let isDone = false; !isDone; steps++) {
      let left = Infinity;
      const disk = new MemoryFileSystem();
      disk.onOperation = () => {
        if (left-- === 0) throw new FileSystemError("no-space", "/folder", "the disk is full");
      };
      await disk.makeDirectory("/folder");
      const plain = await disk.open("/folder/a", { create: "new" });
      await plain.write(Buffer.from(text), 0);
      const fileSystem = new EncryptedFileSystem({ keys: KEYS, fileSystem: disk });
      left = steps;
      isDone = await fileSystem.encrypt("/folder/a").catch(() => false);
      left = Infinity;
      if (!isDone) await fileSystem.encrypt("/folder/a");
      expect(await fileSystem.encrypt("/folder/a")).toBe(false);
      expect([await disk.list("/folder"), await isEncrypted("/folder/a", disk)]).toEqual([
        ["a"],
        true,
      ]);
      expect((await textOf(await fileSystem.open("/folder/a"))) === text).toBe(true);
    }
    expect(steps).toBeGreaterThan(10);
  });

  it("says that a file is damaged whose key cannot be read, and leaves it as it is", async () => {
    const { disk, fileSystem } = await world();
    await (await fileSystem.open("/folder/a", { create: "new" })).close();
    await (await disk.open("/folder/a")).write(Buffer.from("?"), 2_048 + 100);
    await expect(fileSystem.open("/folder/a")).rejects.toMatchObject({ code: "damaged" });
    expect(await fileSystem.encrypt("/folder/a")).toBe(false);
  });

  it("names the key that is another one than the file was encrypted with", async () => {
    const { disk, fileSystem } = await world();
    await (await fileSystem.open("/folder/a", { create: "new" })).close();
    const keys = rsaKeys({ old: RING.new }, { current: "old" });
    const other = new EncryptedFileSystem({ keys, fileSystem: disk });
    await expect(other.open("/folder/a")).rejects.toThrow(
      '/folder/a cannot be decrypted: the key "old" is another one than it was encrypted with',
    );
  });

  it("takes a secret of 32 bytes for a key, and reads nothing with another one", async () => {
    const { disk } = await world();
    const by = (byte) =>
      new EncryptedFileSystem({ keys: secretKey("s", Buffer.alloc(32, byte)), fileSystem: disk });
    const file = await by(1).open("/folder/a", { create: "new" });
    await file.write(Buffer.from("soup"), 0);
    expect(await textOf(await by(1).open("/folder/a"))).toBe("soup");
    await expect(by(2).open("/folder/a")).rejects.toThrow("/folder/a cannot be decrypted");
  });

  it("opens plain files only if it is told to, and encrypts new ones beside them", async () => {
    const { disk, fileSystem } = await world();
    await (await disk.open("/folder/plain", { create: "new" })).write(Buffer.from("soup"), 0);
    await expect(fileSystem.open("/folder/plain")).rejects.toThrow("is not encrypted");
    const both = new EncryptedFileSystem({ keys: KEYS, fileSystem: disk, allowPlain: true });
    expect(await textOf(await both.open("/folder/plain"))).toBe("soup");
  });
});

async function copyOf(disk) {
  const copy = new MemoryFileSystem();
  await copy.makeDirectory("/folder");
  const [from, to] = [
    await disk.open("/folder/a"),
    await copy.open("/folder/a", { create: "new" }),
  ];
  const bytes = Buffer.alloc(await from.size());
  await from.read(bytes, 0);
  await to.write(bytes, 0);
  return copy;
}
