import { MemoryFileSystem } from "@quorate/runtime/testing";
import { expect, it } from "vitest";
import { EncryptedFileSystem, encryptedObjects, rsaKeys, secretKey } from "../src/index.ts";

const TYPO = { typo: true };
const keys = secretKey("k1", new Uint8Array(32).fill(7));
const disk = new EncryptedFileSystem({ keys, fileSystem: new MemoryFileSystem() });

it.each([
  ["new EncryptedFileSystem", () => new EncryptedFileSystem({ keys, ...TYPO })],
  ["disk.open", () => disk.open("/f", TYPO)],
  ["encryptedObjects", () => encryptedObjects({}, { keys, ...TYPO })],
  ["rsaKeys", () => rsaKeys({}, TYPO)],
])("%s throws for an unknown option, and lists the valid ones", async (_, call) => {
  await expect((async () => call())()).rejects.toMatchObject({
    code: "invalid-option",
    message: expect.stringMatching(
      /unknown option "[\w.]*typo"; (valid options: |it has no options)/,
    ),
  });
});
