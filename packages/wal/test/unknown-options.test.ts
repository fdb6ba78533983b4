import { MemoryFileSystem } from "@quorate/runtime/testing";
import { afterAll, expect, it } from "vitest";
import { openWal } from "../src/index.ts";

const typo = { typo: true };
const fileSystem = new MemoryFileSystem();
const wal = await openWal({ directory: "/log" }, { fileSystem });
afterAll(() => wal.close());

it.each<[string, () => unknown]>([
  ["openWal", () => openWal({ directory: "/other", ...typo }, { fileSystem })],
  ["the dependencies of openWal", () => openWal({ directory: "/other" }, { fileSystem, ...typo })],
  ["read", () => wal.read(1, typo)[Symbol.asyncIterator]().next()],
])("%s rejects an unknown option, and lists the valid ones", async (_name, call) => {
  await expect(async () => call()).rejects.toMatchObject({
    code: "invalid-option",
    message: expect.stringMatching(/unknown option "[\w.]*typo"; valid options: \w/),
  });
});
