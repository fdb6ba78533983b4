import fs from "node:fs";
import { mkdtemp, open, readFile, rm, writeFile } from "node:fs/promises";
import { syncBuiltinESMExports } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { systemFileSystem } from "../src/index.ts";
import { MemoryFileSystem } from "../src/testing/index.ts";

const BYTES = Buffer.from("abc");

let directory;
let path;

beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), "quorate-runtime-"));
  path = join(directory, "a");
});

afterEach(async () => {
  vi.restoreAllMocks();
  syncBuiltinESMExports();
  await rm(directory, { recursive: true });
});

describe.each([
  ["systemFileSystem", () => systemFileSystem],
  ["MemoryFileSystem", () => new MemoryFileSystem()],
])("%s", (_, create) => {
  let fileSystem;
  let file;

  beforeEach(async () => {
    fileSystem = create();
    await fileSystem.makeDirectory(directory);
    file = await fileSystem.open(path, { create: "new" });
    await file.write(BYTES, 0);
  });

  afterEach(() => file.close());

  it("rejects invalid arguments and leaves the file unchanged", async () => {
    const calls = [undefined, -1, NaN, 1.5, "1"].flatMap((offset) => [
      () => file.read(new Uint8Array(1), offset),
      () => file.write(Buffer.from("x"), offset),
      () => file.writeDurably(Buffer.from("x"), offset),
      () => file.truncate(offset),
    ]);
    calls.push(
      () => file.write("text", 0),
      () => fileSystem.open(path, { create: true }),
      () => fileSystem.open(path, { craete: "new" }),
      () => fileSystem.open(path, "w"),
      () => fileSystem.open(undefined),
      () => fileSystem.list(undefined),
    );
    for (const call of calls) {
      await expect(call()).rejects.toMatchObject({
        name: "FileSystemError",
        code: "invalid-option",
      });
    }
    const into = Buffer.alloc(10);
    expect(into.toString("utf8", 0, await file.read(into, 0))).toBe("abc");
  });

  it("writes durably to a renamed file, not to a new file at its old path", async () => {
    await fileSystem.rename(path, `${path}.old`);
    const other = await fileSystem.open(path, { create: "new" });
    await file.writeDurably(BYTES, 3);
    expect([await file.size(), await other.size()]).toEqual([6, 0]);
    await other.close();
  });

  it("writes durably to a file whose path no longer exists", async () => {
    await fileSystem.rename(path, `${path}.old`);
    await file.writeDurably(BYTES, 3);
    expect(await file.size()).toBe(6);
  });

  it("does not extend a file by an empty write", async () => {
    await file.write(new Uint8Array(), 100);
    expect(await file.size()).toBe(3);
  });

  it("rejects, and does not throw, when a closed file is synced", async () => {
    await file.close();
    await expect(file.sync()).rejects.toMatchObject({ code: "closed" });
  });

  it("never lets a file and a directory share a path", async () => {
    const other = join(directory, "other");
    await fileSystem.makeDirectory(other);
    const exists = { code: "already-exists" };
    await expect(fileSystem.makeDirectory(path)).rejects.toMatchObject(exists);
    await expect(fileSystem.open(other, { create: "new" })).rejects.toMatchObject(exists);
    await expect(fileSystem.rename(path, other)).rejects.toMatchObject({ code: "io-error" });
  });

  it("rejects syncing a missing directory", async () => {
    const synced = fileSystem.syncDirectory(join(directory, "missing"));
    await expect(synced).rejects.toMatchObject({ code: "not-found" });
  });
});

describe("system calls of systemFileSystem", () => {
  function spyOnFs(name) {
    const spy = vi.spyOn(fs, name);
    syncBuiltinESMExports();
    return spy;
  }

  it("sync calls fdatasync, and so does a durable write to a renamed file", async () => {
    const fdatasync = spyOnFs("fdatasync");
    const file = await systemFileSystem.open(path, { create: "new" });
    await file.sync();
    expect(fdatasync).toHaveBeenCalledTimes(1);
    await systemFileSystem.rename(path, `${path}.old`);
    await file.writeDurably(BYTES, 0);
    expect(fdatasync).toHaveBeenCalledTimes(2);
    await file.close();
  });

  it.runIf(process.platform === "linux")("writeDurably uses an O_DSYNC descriptor", async () => {
    const write = spyOnFs("write");
    const file = await systemFileSystem.open(path, { create: "new" });
    await file.writeDurably(BYTES, 0);
    const info = await readFile(`/proc/self/fdinfo/${Number(write.mock.calls[0][0])}`, "utf8");
    expect(Number.parseInt(/flags:\s*(\d+)/.exec(info)[1], 8) & fs.constants.O_DSYNC).not.toBe(0);
    await file.close();
  });

  it("syncDirectory calls fsync", async () => {
    await writeFile(path, "");
    const handle = await open(path);
    const sync = vi.spyOn(Object.getPrototypeOf(handle), "sync");
    await handle.close();
    await systemFileSystem.syncDirectory(directory);
    expect(sync).toHaveBeenCalledOnce();
  });

  it("close releases the descriptor only after the write in flight has completed", async () => {
    const realWrite = fs.write;
    const file = await systemFileSystem.open(path, { create: "new" });
    const write = spyOnFs("write").mockImplementation(() => {});
    const close = spyOnFs("close");
    const done = Promise.all([file.write(BYTES, 0), file.close()]);
    await new Promise(setImmediate);
    expect(close).not.toHaveBeenCalled();
    realWrite(...write.mock.calls[0]);
    await done;
    expect(await readFile(path, "utf8")).toBe("abc");
  });

  it("close leaks no descriptor when it overtakes the first durable write", async () => {
    const opened = spyOnFs("open");
    const close = spyOnFs("close");
    const file = await systemFileSystem.open(path, { create: "new" });
    await Promise.allSettled([file.writeDurably(BYTES, 0), file.close()]);
    expect(close).toHaveBeenCalledTimes(opened.mock.calls.length);
  });
});
