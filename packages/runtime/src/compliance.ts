/**
 * The vitest suite that every implementation of `FileSystem` must pass.
 *
 * @example
 * ```ts
 * // my-file-system.test.ts, run by vitest
 * import { fileSystemCompliance } from "@quorate/runtime/compliance";
 * import { MyFileSystem } from "./my-file-system.ts";
 *
 * fileSystemCompliance("MyFileSystem", async () => {
 *   const fileSystem = new MyFileSystem();
 *   await fileSystem.makeDirectory("/test");
 *   return { fileSystem, directory: "/test" };
 * });
 * ```
 *
 * @packageDocumentation
 */
import { describe, expect, it } from "vitest";
import { type FileSystem, FileSystemError } from "./index.ts";

/** The file system that one test case runs against. */
export interface FileSystemUnderTest {
  readonly fileSystem: FileSystem;
  /** Path of an existing, empty directory that the test case may fill. */
  readonly directory: string;
}

/** Creates a fresh file system, or a fresh directory, for each test case. */
export type FileSystemFactory = () => Promise<FileSystemUnderTest>;

const bytes = (text: string): Uint8Array => Buffer.from(text);

/** Declares the suite. `factory` is called once per test case. */
export function fileSystemCompliance(name: string, factory: FileSystemFactory): void {
  describe(`${name} complies with FileSystem`, () => {
    fileCases(factory);
    directoryCases(factory);
    errorCases(factory);
  });
}

function fileCases(factory: FileSystemFactory): void {
  it("writes and reads by position; gaps read as zeros", async () => {
    const { fileSystem, directory } = await factory();
    const file = await fileSystem.open(`${directory}/a`, { create: "new" });
    await file.write(bytes("end"), 5);
    await file.writeDurably(bytes("be"), 0);
    await file.sync();
    const into = new Uint8Array(20);
    expect(await file.read(into, 0)).toBe(8);
    expect(Buffer.from(into.subarray(0, 8)).toString()).toBe("be\0\0\0end");
    expect(await file.read(into.subarray(0, 2), 6)).toBe(2);
    expect(await file.read(into, 8)).toBe(0);
    expect(await file.read(into, 100)).toBe(0);
    await file.close();
  });

  it("truncate shortens a file or extends it with zeros, even over previously written bytes", async () => {
    const { fileSystem, directory } = await factory();
    const file = await fileSystem.open(`${directory}/a`, { create: "new" });
    await file.write(bytes("abcdef"), 0);
    await file.truncate(2);
    expect(await file.size()).toBe(2);
    await file.truncate(5);
    const into = new Uint8Array(10).fill(9);
    expect(await file.read(into, 0)).toBe(5);
    expect([...into.subarray(0, 5)]).toEqual([97, 98, 0, 0, 0]);
    await file.close();
  });

  it("concurrent writes are all applied", async () => {
    const { fileSystem, directory } = await factory();
    const file = await fileSystem.open(`${directory}/a`, { create: "new" });
    const writes = Array.from({ length: 50 }, (__, at) => {
      const byte = Uint8Array.of(at);
      return at % 2 === 0 ? file.write(byte, at) : file.writeDurably(byte, at);
    });
    await Promise.all(writes);
    const into = new Uint8Array(50);
    await file.read(into, 0);
    expect([...into]).toEqual(Array.from({ length: 50 }, (__, at) => at));
    await file.close();
  });
}

function directoryCases(factory: FileSystemFactory): void {
  it("list returns the sorted names of files and directories, without their path", async () => {
    const { fileSystem, directory } = await factory();
    for (const name of ["b", "a", "B"]) {
      await (await fileSystem.open(`${directory}/${name}`, { create: "new" })).close();
    }
    await fileSystem.makeDirectory(`${directory}/c/d`);
    await fileSystem.makeDirectory(`${directory}/c/d`); // Creating an existing directory has no effect.
    expect(await fileSystem.list(directory)).toEqual(["B", "a", "b", "c"]);
    expect(await fileSystem.list(`${directory}/c`)).toEqual(["d"]);
    await fileSystem.syncDirectory(directory);
  });

  it("rename replaces the target, and an open handle follows the renamed file", async () => {
    const { fileSystem, directory } = await factory();
    const file = await fileSystem.open(`${directory}/new`, { create: "new" });
    await (await fileSystem.open(`${directory}/old`, { create: "new" })).close();
    await fileSystem.rename(`${directory}/new`, `${directory}/old`);
    await file.write(bytes("still here"), 0);
    await file.close();
    expect(await fileSystem.list(directory)).toEqual(["old"]);
    const again = await fileSystem.open(`${directory}/old`);
    expect(await again.size()).toBe(10);
    await again.close();
  });
}

function errorCases(factory: FileSystemFactory): void {
  it("not-found: a missing path cannot be opened, renamed, removed or listed", async () => {
    const { fileSystem, directory } = await factory();
    const missing = `${directory}/missing`;
    for (const call of [
      () => fileSystem.open(missing),
      () => fileSystem.rename(missing, `${directory}/other`),
      () => fileSystem.remove(missing),
      () => fileSystem.list(missing),
      () => fileSystem.open(`${missing}/a`, { create: "new" }),
    ]) {
      const error = await call().then(
        () => undefined,
        (reason: unknown) => reason,
      );
      expect(error).toBeInstanceOf(FileSystemError);
      expect(error).toMatchObject({ code: "not-found" });
      expect((error as FileSystemError).path).toContain(missing);
    }
  });

  it("already-exists: creating a new file fails if the path exists", async () => {
    const { fileSystem, directory } = await factory();
    const first = await fileSystem.open(`${directory}/a`, { create: "new" });
    const second = fileSystem.open(`${directory}/a`, { create: "new" });
    await expect(second).rejects.toMatchObject({ code: "already-exists", path: `${directory}/a` });
    await first.close();
  });

  it("closed: a closed file rejects every operation, and closing it again has no effect", async () => {
    const { fileSystem, directory } = await factory();
    const file = await fileSystem.open(`${directory}/a`, { create: "new" });
    await file.writeDurably(bytes("x"), 0);
    await file.close();
    await file.close();
    for (const call of [
      () => file.read(new Uint8Array(1), 0),
      () => file.write(bytes("y"), 0),
      () => file.writeDurably(bytes("y"), 0),
      () => file.sync(),
      () => file.truncate(0),
      () => file.size(),
    ]) {
      await expect((async () => call())()).rejects.toMatchObject({ code: "closed" });
    }
  });
}
