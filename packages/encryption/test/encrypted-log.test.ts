import { MemoryFileSystem } from "@quorate/runtime/testing";
import { lives, Machine } from "@quorate/test-kit/crashing-machine";
import { openWal } from "@quorate/wal";
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { EncryptedFileSystem, secretKey } from "../src/index.ts";

const KEYS = secretKey("test", Buffer.alloc(32, 1));

it("an encrypted write-ahead log retains acknowledged records through kills and power losses", async () => {
  const openEncrypted = (options, { fileSystem: disk, random }) => {
    const fileSystem = new EncryptedFileSystem({ keys: KEYS, fileSystem: disk });
    return openWal(options, { fileSystem, random });
  };
  const property = fc.property(lives, fc.nat(), async (sequence, seed) => {
    const machine = new Machine(seed, openEncrypted);
    for (const life of sequence) await machine.live(life);
    await machine.live({ calls: [], ending: "close" });
  });
  await expect(fc.assert(property, { numRuns: 100 })).resolves.toBeUndefined();
});

it("an encrypted log names its corrupt segment, as an unencrypted log does", async () => {
  const disk = new MemoryFileSystem();
  const fileSystem = new EncryptedFileSystem({ keys: KEYS, fileSystem: disk });
  const wal = await openWal({ directory: "/log" }, { fileSystem });
  for (const record of ["ramen", "pho", "borscht"]) await wal.append([Buffer.from(record)]);
  await wal.close();
  const [name] = await disk.list("/log");
  await (await disk.open(`/log/${name}`)).write(Buffer.from("?"), 8_192 + 100);
  await expect(openWal({ directory: "/log" }, { fileSystem })).rejects.toMatchObject({
    name: "WalError",
    code: "damaged",
    directory: "/log",
    segment: name,
    message: expect.stringContaining("is damaged"),
  });
});
