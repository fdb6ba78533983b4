import { mkdtemp, readlink, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { EncryptedFileSystem, isEncrypted, secretKey } from "@quorate/encryption";
import { createStorageNode } from "@quorate/file-system";
import { startLocalKv } from "@quorate/kv/local";
import { startLeaderlessNode } from "@quorate/leaderless-store";
import { createMessageQueue } from "@quorate/message-queue";
import { systemFileSystem } from "@quorate/runtime";
import { lockDirectory } from "@quorate/runtime/directory-lock";
import { createMemoryNetwork } from "@quorate/transport";
import { openWal } from "@quorate/wal";
import { describe, expect, it, onTestFinished, vi } from "vitest";

const keys = secretKey("test", Buffer.alloc(32, 1));
const encrypted = () => new EncryptedFileSystem({ keys });

async function newDirectory() {
  const directory = await mkdtemp(join(tmpdir(), "quorate-encrypted-"));
  onTestFinished(() => rm(directory, { recursive: true }));
  return directory;
}

async function newTransport() {
  const transport = createMemoryNetwork().transport("n1");
  await transport.start();
  onTestFinished(() => transport.stop());
  return transport;
}

const STARTS = {
  queue: (directory, fileSystem) => createMessageQueue({ directory }, { fileSystem }),
  "leaderless node": async (directory, fileSystem) =>
    startLeaderlessNode(
      { directory, nodes: ["n1"] },
      { transport: await newTransport(), fileSystem },
    ),
  "storage node": async (directory, fileSystem, kv) => {
    const transport = await newTransport();
    const node = createStorageNode({ directory }, { kv, transport, fileSystem });
    await node.start();
    return node;
  },
};

describe.each(Object.entries(STARTS))("an encrypted %s", (_, start) => {
  it("locks its directory, also under the caller's lock, and says that it is encrypted", async () => {
    const directory = await newDirectory();
    const metadata = await startLocalKv();
    onTestFinished(() => metadata[Symbol.asyncDispose]());
    const kv = await metadata.client();
    const ownLock = await lockDirectory(directory);
    const first = await start(directory, encrypted(), kv);
    await ownLock[Symbol.asyncDispose]();
    for (const fileSystem of [encrypted(), systemFileSystem])
      await expect(start(directory, fileSystem, kv)).rejects.toThrow("is in use by process");
    await first[Symbol.asyncDispose]();
    await expect(start(directory, systemFileSystem, kv)).rejects.toThrow("is encrypted; pass an");
    await (await start(directory, encrypted(), kv))[Symbol.asyncDispose]();
  });
});

it("an encrypted log locks its directory", async () => {
  const directory = await newDirectory();
  const wal = await openWal({ directory }, { fileSystem: encrypted() });
  await expect(lockDirectory(directory, "wal")).rejects.toMatchObject({ code: "in-use" });
  await wal.close();
});

it("a queue rejects a misspelled or misplaced fileSystem, and accepts its own options", async () => {
  const directory = await newDirectory();
  await expect(createMessageQueue({ directory }, { filesystem: encrypted() })).rejects.toThrow(
    /unknown option .*filesystem.*valid options: .*fileSystem/,
  );
  await expect(createMessageQueue({ directory, fileSystem: encrypted() })).rejects.toThrow(
    "pass it in the second argument",
  );
  const warn = vi.spyOn(process, "emitWarning");
  onTestFinished(() => warn.mockRestore());
  const options = { cleanEveryMs: 1_000, checkpointBytes: 4_096, segmentBytes: 4_096 };
  await (await createMessageQueue({ directory, ...options })).close();
  expect(warn).not.toHaveBeenCalled();
});

it("encrypt() encrypts the target of a symbolic link", async () => {
  const directory = await newDirectory();
  await writeFile(join(directory, "target"), "secret");
  await symlink("target", join(directory, "link"));
  expect(await encrypted().encrypt(join(directory, "link"))).toBe(true);
  expect(await isEncrypted(join(directory, "target"))).toBe(true);
  expect(await readlink(join(directory, "link"))).toBe("target");
});
