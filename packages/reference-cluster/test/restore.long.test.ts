import { BuiltCommand } from "@quorate/test-kit/built-command";
import { readdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { flagsFor, operate } from "@quorate/test-kit/operator";
import { expect, it, onTestFinished, vi } from "vitest";
import { startCluster } from "../src/cluster.ts";
import { COMMAND, temporaryDirectory } from "./child.ts";
import { place } from "./gateway-calls.ts";

const SMALL = { nodes: 1, services: 1, dispatchers: 0, live: false, port: 0 };

it("a failed restore never starts as a cluster, and an idle cluster adds no backup", async () => {
  const { path, remove } = await temporaryDirectory();
  onTestFinished(remove);
  const restore = join(path, "backups");
  const copy = { ...SMALL, directory: join(path, "copy") };
  await expect(startCluster({ ...copy, restore })).rejects.toThrow(/holds no complete backup/);

  await using original = await startCluster({
    ...SMALL,
    shards: 2,
    directory: join(path, "a"),
  });
  operate(original);
  const { id } = await place(original.url);
  const create = ["backup", "create", restore, ...flagsFor(original.url)];
  const quorate = new BuiltCommand(COMMAND);
  await vi.waitFor(
    async () => expect((await quorate.run(...create)).stdout).toMatch(/Nothing changed since/),
    { timeout: 100_000 },
  );
  await expect(startCluster({ ...copy, restore, shards: 3 })).rejects.toThrow(/2 shards, not 3/);

  const part = join(
    restore,
    (await readdir(restore)).find((name) => name.startsWith("files_"))!,
  );
  const bytes = await readFile(part);
  await writeFile(part, bytes.subarray(0, -1));
  await expect(startCluster({ ...copy, restore })).rejects.toThrow(/files_.* is truncated/);
  await expect(startCluster(copy)).rejects.toThrow(/holds an unfinished restore/);

  // Nothing was written, so the same directory can be used again.
  await writeFile(part, bytes);
  await (await startCluster({ ...copy, restore })).stop();
  await using restarted = await startCluster(copy);
  expect((await fetch(`${restarted.url}/orders/${id}`)).status).toBe(200);
}, 240_000);
