import { generateKeyPairSync } from "node:crypto";
import {
  chmodSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { EncryptedFileSystem, rsaKeys } from "@quorate/encryption";
import { FileSystemError, systemFileSystem } from "@quorate/runtime";
import { afterAll, describe, expect, it, vi } from "vitest";
import { directoryObjects } from "../../src/archive/index.ts";
import { itIsAnObjectStore } from "./object-store-contract.ts";

const directory = mkdtempSync(join(tmpdir(), "objects-"));
let opened = 0;
afterAll(() => rmSync(directory, { recursive: true }));

async function* once(bytes: Uint8Array): AsyncGenerator<Uint8Array> {
  yield bytes;
}

describe("a directory", () => {
  itIsAnObjectStore(() => directoryObjects(join(directory, `${opened++}`, "made")));

  it("leaves no file behind after a failed put", async () => {
    const location = join(directory, "broken");
    const objects = directoryObjects(location);
    await objects.put("a", once(Buffer.from("old")));
    async function* broken(): AsyncGenerator<Uint8Array> {
      yield Buffer.from("new");
      throw new Error("the source is gone");
    }
    await expect(objects.put("a", broken())).rejects.toThrow("the source is gone");
    expect(readdirSync(location)).toEqual(["a"]);
    expect(readFileSync(join(location, "a"), "utf8")).toBe("old");
  });

  it("frees the leftovers of killed backups when the disk is full, and only then", async () => {
    const root = join(directory, "full");
    mkdirSync(root);
    const killed = "20270101T000000.000Z_0-9_full_0123456789abcdef.kv.unfinished";
    for (const name of [killed, "foreign.unfinished"]) writeFileSync(join(root, name), "half");
    await directoryObjects(root).put("a", once(Buffer.from("abc")));
    expect(readdirSync(root)).toEqual([killed, "a", "foreign.unfinished"]);
    const open: typeof systemFileSystem.open = async (path, options) => {
      if (readdirSync(root).length >= 3) throw new FileSystemError("no-space", path, "disk full");
      return systemFileSystem.open(path, options);
    };
    const objects = directoryObjects(root, { fileSystem: { ...systemFileSystem, open } });
    await expect(objects.put("b", once(Buffer.from("abc")))).rejects.toThrow("disk full");
    await objects.put("c", once(Buffer.from("abc")));
    expect(readdirSync(root)).toEqual(["a", "c", "foreign.unfinished"]);
  });

  it("ignores subdirectories, also through another file system", async () => {
    const root = join(directory, "disk");
    mkdirSync(join(root, "lost+found"), { recursive: true });
    for (const fileSystem of [systemFileSystem, { ...systemFileSystem }]) {
      const objects = directoryObjects(root, { fileSystem });
      await objects.put("a", once(Buffer.from("abc")));
      expect(await objects.list()).toEqual([{ name: "a", bytes: 3 }]);
    }
  });

  it("lists and reads objects without opening them for writing", async () => {
    const root = join(directory, "read-only");
    const objects = directoryObjects(root);
    await objects.put("a", once(Buffer.from("abc")));
    chmodSync(join(root, "a"), 0o400);
    // Permissions do not restrict root, so also check that nothing is opened for writing.
    using open = vi.spyOn(systemFileSystem, "open");
    expect(await objects.list()).toEqual([{ name: "a", bytes: 3 }]);
    for await (const chunk of objects.get("a")) expect(Buffer.from(chunk).toString()).toBe("abc");
    expect(open.mock.calls).toEqual([[join(root, "a"), { readOnly: true }]]);
  });

  it("rejects names that would leave the directory or would never be listed", async () => {
    const objects = directoryObjects(join(directory, "names"));
    for (const name of ["", "..", "../a", "a/b", "a.unfinished"]) {
      const put = objects.put(name, once(Buffer.from("abc")));
      await expect(put).rejects.toMatchObject({ code: "invalid-option" });
    }
  });

  it("is encrypted when given an encrypting file system", async () => {
    const { privateKey } = generateKeyPairSync("rsa", { modulusLength: 2_048 });
    const fileSystem = new EncryptedFileSystem({
      keys: rsaKeys({ k: privateKey }, { current: "k" }),
    });
    const location = join(directory, "encrypted");
    const objects = directoryObjects(location, { fileSystem });
    await objects.put("a", once(Buffer.from("the recipe")));
    expect(readFileSync(join(location, "a")).includes("recipe")).toBe(false);
    const read: Uint8Array[] = [];
    for await (const chunk of objects.get("a")) read.push(chunk);
    expect(Buffer.concat(read).toString()).toBe("the recipe");
  });
});
