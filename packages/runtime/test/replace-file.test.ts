import * as fc from "fast-check";
import { expect, it } from "vitest";
import { replaceFile } from "../src/replace-file.ts";
import { seededRandom } from "../src/index.ts";
import { MemoryFileSystem } from "../src/testing/index.ts";

async function read(disk) {
  const bytes = Buffer.alloc(4_096);
  return bytes.toString("utf8", 0, await (await disk.open("/file")).read(bytes, 0));
}

it("a power loss at any step leaves the old or the new contents, and the new once resolved", async () => {
  const chunks = [Buffer.alloc(700, "a"), Buffer.alloc(700, "b")];
  await fc.assert(
    fc.property(fc.nat(7), fc.nat(), async (steps, seed) => {
      const disk = new MemoryFileSystem();
      await replaceFile(disk, "/file", "old");
      disk.onOperation = () => (steps-- > 0 ? undefined : Promise.reject(new Error("no power")));
      const [{ status }] = await Promise.allSettled([replaceFile(disk, "/file", chunks)]);
      disk.crash(seededRandom(seed));
      disk.onOperation = () => {};
      expect([chunks.join(""), status === "rejected" && "old"]).toContain(await read(disk));

      await replaceFile(disk, "/file", "next");
      expect([await disk.list("/"), await read(disk)]).toEqual([["file"], "next"]);
    }),
  );
});

it("a failed write leaves no temporary file", async () => {
  const disk = new MemoryFileSystem();
  const fail = () => Promise.reject(new Error("full"));
  await expect(replaceFile(disk, "/file", fail)).rejects.toThrow("full");
  expect(await disk.list("/")).toEqual([]);
});
