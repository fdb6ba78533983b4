import { MemoryFileSystem } from "@quorate/runtime/testing";
import { expect, it, vi } from "vitest";
import { EncryptedFileSystem, secretKey } from "../src/index.ts";

const keys = secretKey("a", new Uint8Array(32));

it("rotates the root of a volume without entering lost+found", async () => {
  const fileSystem = new MemoryFileSystem();
  await fileSystem.makeDirectory("/data/lost+found");
  const list = vi.spyOn(fileSystem, "list");
  await new EncryptedFileSystem({ keys, fileSystem }).rotateAll(async () => ["/data"]);
  expect(new Set(list.mock.calls.flat())).toEqual(new Set(["/data"]));
});

it("creates a file with the requested permissions", async () => {
  const fileSystem = new MemoryFileSystem();
  const open = vi.spyOn(fileSystem, "open");
  const options = { create: "new", mode: 0o600 } as const;
  await new EncryptedFileSystem({ keys, fileSystem }).open("/secret", options);
  expect(open).toHaveBeenCalledWith("/secret", options);
});
