import { chmod, mkdtemp, rm, symlink } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, describe, expect, it } from "vitest";
import { fileSystemCompliance, type FileSystemUnderTest } from "../src/compliance.ts";
import { systemFileSystem } from "../src/index.ts";
import { MemoryFileSystem } from "../src/testing/index.ts";

const cleanUps: (() => Promise<void>)[] = [];
afterEach(async () => {
  for (const cleanUp of cleanUps.splice(0)) await cleanUp();
});

async function onSystem(): Promise<FileSystemUnderTest> {
  const directory = await mkdtemp(join(tmpdir(), "quorate-runtime-"));
  cleanUps.push(() => rm(directory, { recursive: true, force: true }));
  return { fileSystem: systemFileSystem, directory };
}

async function inMemory(): Promise<FileSystemUnderTest> {
  const fileSystem = new MemoryFileSystem();
  await fileSystem.makeDirectory("/directory");
  return { fileSystem, directory: "/directory" };
}

const bytes = (text: string): Uint8Array => Buffer.from(text);

fileSystemCompliance("systemFileSystem", onSystem);
fileSystemCompliance("MemoryFileSystem", inMemory);

describe("systemFileSystem", () => {
  it("io-error: any other failure, with the system's error as its cause", async () => {
    const { directory } = await onSystem();
    await expect(systemFileSystem.open(directory)).rejects.toMatchObject({
      code: "io-error",
      path: directory,
      cause: { code: "EISDIR" },
    });
  });

  it("no-space: a size beyond the file system's limit", async () => {
    const { directory } = await onSystem();
    const file = await systemFileSystem.open(join(directory, "a"), { create: "new" });
    await expect(file.truncate(Number.MAX_SAFE_INTEGER)).rejects.toMatchObject({
      code: "no-space",
    });
    await file.close();
  });

  it.skipIf(process.platform !== "linux")(
    "no-space: a write to a full device (needs Linux's /dev/full)",
    async () => {
      const { directory } = await onSystem();
      await symlink("/dev/full", join(directory, "full"));
      const file = await systemFileSystem.open(join(directory, "full"));
      await expect(file.write(bytes("x"), 0)).rejects.toMatchObject({ code: "no-space" });
      await file.close();
    },
  );

  it("not-permitted: a file without permissions", async ({ skip }) => {
    skip(process.getuid?.() === 0, "not applicable: root ignores permissions");
    const { directory } = await onSystem();
    const path = join(directory, "a");
    await (await systemFileSystem.open(path, { create: "new" })).close();
    await chmod(path, 0);
    await expect(systemFileSystem.open(path)).rejects.toMatchObject({ code: "not-permitted" });
  });
});
