import { readdir } from "node:fs/promises";
import { join } from "node:path";
import { EncryptedFileSystem, isEncrypted, secretKey } from "@quorate/encryption";
import { createFileSystem, createStorageNode } from "@quorate/file-system";
import { createKvClient, KvStateMachine, serveKv } from "@quorate/kv";
import { createMessageQueue } from "@quorate/message-queue";
import { createRaftNode } from "@quorate/raft";
import { createMemoryNetwork } from "@quorate/transport";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { releases, storedData } from "./releases.ts";
import { contents, openKv } from "./stored-kv.ts";

describe.each(releases("queue-and-files"))("data written by $release", (recording) => {
  it("a queue has every message and its delayed job", async () => {
    await using queue = await createMessageQueue({
      directory: join(await storedData(recording), "queue"),
    });
    const topic = queue.topic("numbers");
    await topic.publish({ value: 100 });
    const values = [];
    for await (const { value } of topic.read()) values.push(value);
    expect(values).toEqual(Array.from({ length: 101 }, (_, at) => at));
    expect(await queue.lag("workers")).toMatchObject([{ offset: 100, jobs: 1 }]);
  });

  it("a file system has every byte of a file", async () => {
    const folder = await storedData(recording);
    const transport = createMemoryNetwork().transport("n1");
    await transport.start();
    await using raft = createRaftNode(
      { voters: ["n1"], directory: join(folder, "names") },
      { transport, machine: new KvStateMachine() },
    );
    onTestFinished(serveKv(raft, transport));
    await raft.start();
    const dependencies = { transport, kv: createKvClient({ nodes: ["n1"] }, { transport }) };
    onTestFinished(() => dependencies.kv.stop());
    await using node = createStorageNode({ directory: join(folder, "blocks") }, dependencies);
    await node.start();
    expect(String(await createFileSystem({}, dependencies).readFile("/logs/today"))).toBe(
      `${"an order\n".repeat(20_000)}one more`,
    );
  });
});

describe.each(releases("tombstones"))("a tombstone written by $release", (recording) => {
  it("makes its node delete the removed file's replica, and no other", async () => {
    const folder = await storedData(recording);
    const kv = await openKv(join(folder, "names"));
    const tombstones = async () => Object.keys(await contents(kv, "fs/tombstones/n2/"));
    const replicas = async () =>
      (await readdir(join(folder, "n2"))).filter(
        (name) => !/^(blocks-of-|\.quorate-lock)/.test(name),
      );
    expect(await tombstones()).toHaveLength(1);
    expect(await replicas()).toHaveLength(2);

    const transport = createMemoryNetwork().transport("n2");
    await transport.start();
    const options = { directory: join(folder, "n2"), graceMs: 200 };
    await using node = createStorageNode(options, { kv, transport });
    await node.start();
    await vi.waitFor(async () => expect(await tombstones()).toEqual([]), { timeout: 60_000 });
    expect(await replicas()).toHaveLength(1);
    const fs = createFileSystem({ copies: 1 }, { kv, transport });
    expect(String(await fs.readFile("/kept"))).toBe("kept\n".repeat(20_000));
    await fs.writeFile("/removed", "again");
    expect(String(await fs.readFile("/removed"))).toBe("again");
  });
});

describe.each(releases("encrypted-marker"))("a marker encrypted by $release", (recording) => {
  it("makes its node require the key, although no replica is encrypted", async () => {
    const folder = await storedData(recording);
    const directory = join(folder, "blocks");
    const encrypted = [];
    for (const name of await readdir(directory)) {
      if (await isEncrypted(join(directory, name))) encrypted.push(name);
    }
    expect(encrypted).toEqual([expect.stringMatching(/^blocks-of-/)]);

    const kv = await openKv(join(folder, "names"));
    const transport = createMemoryNetwork().transport("n1");
    await transport.start();
    await using keyless = createStorageNode({ directory }, { kv, transport });
    await expect(keyless.start()).rejects.toMatchObject({
      code: "io-error",
      message: expect.stringMatching(/blocks-of-.* is encrypted/),
    });

    const keys = secretKey("2025", Buffer.alloc(32, 7));
    const fileSystem = new EncryptedFileSystem({ keys, allowPlain: true });
    await using node = createStorageNode({ directory }, { kv, transport, fileSystem });
    await node.start();
    const fs = createFileSystem({ copies: 1 }, { kv, transport });
    expect(String(await fs.readFile("/plain"))).toBe("plain\n".repeat(20_000));
    await fs.writeFile("/more", "more\n".repeat(20_000));
    expect(String(await fs.readFile("/more"))).toBe("more\n".repeat(20_000));
  });
});
