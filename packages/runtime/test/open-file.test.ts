import { mkdtemp, readFile as readSystemFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { FileSystemError } from "../src/index.ts";
import { ifExists, openFile, readFile } from "../src/internal.ts";
import { MemoryFileSystem } from "../src/testing/index.ts";

async function diskWith(bytes: Uint8Array): Promise<MemoryFileSystem> {
  const disk = new MemoryFileSystem();
  await using file = await openFile(disk, "/a", { create: "new" });
  await file.write(bytes, 0);
  return disk;
}

function failAt(disk: MemoryFileSystem, failing: string): FileSystemError {
  const error = new FileSystemError("io-error", "/a", "broken");
  disk.onOperation = ({ operation }) => {
    if (operation === failing) throw error;
  };
  return error;
}

describe("openFile", () => {
  it("passes every operation to the file, and closes it at the end of the block", async () => {
    const disk = await diskWith(Uint8Array.of(1, 2, 3, 4));
    await disk.syncDirectory("/");
    {
      await using file = await openFile(disk, "/a");
      await file.truncate(3);
      await file.sync();
      await file.writeDurably(Uint8Array.of(9), 1);
      await file.write(Uint8Array.of(7), 3);
      const into = new Uint8Array(await file.size());
      expect([await file.read(into, 1), disk.openFiles]).toEqual([3, 1]);
    }
    expect(disk.openFiles).toBe(0);
    disk.crash();
    expect(await readFile(disk, "/a")).toEqual(Uint8Array.of(1, 9, 3));
  });

  it("retains the error of a read if closing fails too", async () => {
    const disk = await diskWith(Uint8Array.of(1));
    const error = failAt(disk, "read");
    const file = await disk.open("/a");
    vi.spyOn(file, "close").mockRejectedValue(new Error("cannot close"));
    await expect(readFile({ open: async () => file }, "/a")).rejects.toBe(error);
  });

  it("does not modify the file of a user's file system", async () => {
    const disk = await diskWith(Uint8Array.of(1));
    const frozen = { open: async (path: string) => Object.freeze(await disk.open(path)) };
    expect(await readFile(frozen, "/a")).toEqual(Uint8Array.of(1));
    expect(disk.openFiles).toBe(0);
  });
});

describe("readFile", () => {
  it.each([0, 1, 10_000])("reads all %i bytes, without write access", async (length) => {
    const bytes = Uint8Array.from({ length }, (_, at) => at % 251);
    const disk = await diskWith(bytes);
    using open = vi.spyOn(disk, "open");
    expect(await readFile(disk, "/a")).toEqual(bytes);
    expect(open).toHaveBeenCalledWith("/a", { readOnly: true });
  });

  it("returns only the bytes that were read if the file shrinks", async () => {
    const disk = await diskWith(Uint8Array.of(1, 2, 3));
    disk.onOperation = ({ operation }) => {
      if (operation === "read") disk.file("/a").truncate(1);
    };
    expect(await readFile(disk, "/a")).toEqual(Uint8Array.of(1));
  });

  it("closes the file after a failed read, and rejects with that error", async () => {
    const disk = await diskWith(Uint8Array.of(1));
    const error = failAt(disk, "read");
    await expect(readFile(disk, "/a")).rejects.toBe(error);
    expect(disk.openFiles).toBe(0);
  });
});

describe("ifExists", () => {
  it("resolves to undefined for a missing file of a FileSystem or of node:fs", async () => {
    const directory = await mkdtemp(join(tmpdir(), "if-exists-"));
    onTestFinished(() => rm(directory, { recursive: true }));
    expect(await ifExists(readSystemFile(join(directory, "missing")))).toBeUndefined();
    expect(await ifExists(readFile(new MemoryFileSystem(), "/missing"))).toBeUndefined();
  });

  it("passes on a result, and any other error", async () => {
    const disk = await diskWith(Uint8Array.of(1));
    expect(await ifExists(disk.list("/"))).toEqual(["a"]);
    const error = failAt(disk, "list");
    await expect(ifExists(disk.list("/"))).rejects.toBe(error);
    await expect(ifExists(Promise.reject(null))).rejects.toBeNull();
  });
});
