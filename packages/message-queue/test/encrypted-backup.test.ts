import { EncryptedFileSystem, secretKey } from "@quorate/encryption";
import { MemoryFileSystem } from "@quorate/runtime/testing";
import { createMemoryNetwork } from "@quorate/transport";
import { expect, it } from "vitest";
import { connectMessageQueue, createMessageQueue } from "../src/index.ts";

it("an encrypted queue is backed up in plain text only on request", async () => {
  const keys = secretKey("k", new Uint8Array(32));
  const encrypting = (fileSystem) => new EncryptedFileSystem({ keys, fileSystem });
  const network = createMemoryNetwork();
  await using server = network.transport("n1");
  await using transport = network.transport("client");
  await Promise.all([server.start(), transport.start()]);
  await using queue = await createMessageQueue(
    { directory: "/q", voters: ["n1"] },
    { transport: server, fileSystem: encrypting(new MemoryFileSystem()) },
  );
  await queue.createTopic("mail");
  const disk = new MemoryFileSystem();
  const connect = (fileSystem) => connectMessageQueue({ nodes: ["n1"] }, { transport, fileSystem });
  await using plain = connect(disk);
  await using encrypted = connect(encrypting(disk));

  await expect(plain.backup("/refused")).rejects.toMatchObject({ code: "invalid-option" });
  await plain.backup("/plain", { plaintext: true });
  await encrypted.backup("/encrypted");
  await queue.backup("/own");
  expect((await disk.list("/")).toSorted()).toEqual(["encrypted", "plain"]);
});
