import { MemoryFileSystem } from "@quorate/runtime/testing";
import { lives, Machine } from "@quorate/test-kit/crashing-machine";
import { openWal } from "@quorate/wal";
import fc from "fast-check";
import { expect, it } from "vitest";
import { EncryptedFileSystem } from "../src/index.ts";

/** Quick, and no secret. */
const KEYS = {
  wrap: async (key) => ({ keyId: "none", wrapped: key }),
  unwrap: async ({ wrapped }) => wrapped,
};

it("a write-ahead log over it keeps what it acknowledged, whenever the process or the machine stops", async () => {
  const openEncrypted = (options, { fileSystem: disk, random }) => {
    const fileSystem = new EncryptedFileSystem({ keys: KEYS, fileSystem: disk });
    return openWal(options, { fileSystem, random });
  };
  const property = fc.asyncProperty(lives, fc.nat(), async (sequence, seed) => {
    const machine = new Machine(seed, openEncrypted);
    for (const life of sequence) await machine.live(life);
    await machine.live({ calls: [], ending: "close" });
  });
  await expect(fc.assert(property, { numRuns: 100 })).resolves.toBeUndefined();
});

it("a log over it says where it is damaged, as one that is not encrypted does", async () => {
  const disk = new MemoryFileSystem();
  const fileSystem = new EncryptedFileSystem({ keys: KEYS, fileSystem: disk });
  const wal = await openWal({ directory: "/log" }, { fileSystem });
  for (const record of ["ramen", "pho", "borscht"]) await wal.append([Buffer.from(record)]);
  await wal.close();
  const [name] = await disk.list("/log");
  await (await disk.open(`/log/${name}`)).write(Buffer.from("?"), 4_096 + 100);
  await expect(openWal({ directory: "/log" }, { fileSystem })).rejects.toMatchObject({
    ...{ name: "WalError", code: "damaged", directory: "/log", segment: name },
    message: expect.stringContaining("is damaged"),
  });
});
