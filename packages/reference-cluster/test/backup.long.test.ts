import { fetchAsAdmin, flagsFor } from "@quorate/test-kit/operator";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import type { LiveStatus } from "@quorate/food-ordering/live/internal";
import { BuiltCommand, type Child } from "@quorate/test-kit/built-command";
import { COMMAND, type TemporaryDirectory, temporaryDirectory } from "./child.ts";
import { place } from "./gateway-calls.ts";

const TIMEOUT_MS = 600_000;
const SOON = { timeout: 120_000, interval: 200 };

describe("a backup of a running cluster", { timeout: TIMEOUT_MS }, () => {
  const quorate = new BuiltCommand(COMMAND);
  let directories: readonly TemporaryDirectory[];

  beforeAll(async () => {
    directories = await Promise.all([
      temporaryDirectory(),
      temporaryDirectory(),
      temporaryDirectory(),
    ]);
  }, TIMEOUT_MS);

  afterAll(async () => {
    await quorate.killAll();
    for (const directory of directories) await directory.remove();
  });

  const up = (directory: TemporaryDirectory, ...more: readonly string[]): Child =>
    quorate.start("up", "--port", "0", "--data", directory.path, "--no-workload", ...more);

  it("contains every earlier acknowledged order despite load and a node kill, and restores an equal cluster", async () => {
    const [original, copied, backups] = directories as readonly [
      TemporaryDirectory,
      TemporaryDirectory,
      TemporaryDirectory,
    ];
    const cluster = up(original);
    const url = await cluster.url();
    const placed: string[] = [];
    const ending = new AbortController();
    const placing = (async () => {
      while (!ending.signal.aborted) placed.push((await place(url)).id);
    })();
    const create = async (): Promise<string> =>
      (await quorate.run("backup", "create", backups.path, ...flagsFor(url))).stdout;
    expect(await create()).toMatch(/^shard-1: everything to revision /);
    const { nodes } = (await (await fetchAsAdmin(`${url}/status`)).json()) as {
      readonly nodes: readonly { readonly pid: number }[];
    };
    process.kill(nodes[0]!.pid, "SIGKILL");
    const before = [...placed];
    expect(await create()).toMatch(/^shard-1: (from revision|nothing new)/);
    ending.abort();
    await placing;
    placed.push((await place(url)).id);
    expect(await create()).toMatch(/^shard-\d: from revision /m);

    const copy = up(copied, "--restore", backups.path);
    const copyUrl = await copy.url();
    const read = async (from: string, path: string): Promise<unknown> =>
      (await fetch(`${from}${path}`)).json();
    expect(before.length).toBeGreaterThan(0);
    for (const id of placed) {
      expect(await read(copyUrl, `/orders/${id}`)).toEqual(await read(url, `/orders/${id}`));
    }
    await vi.waitFor(async () => {
      const [there, here] = await Promise.all(
        [url, copyUrl].map(async (each) => (await read(each, "/live")) as LiveStatus),
      );
      expect(there!.orders).toBeGreaterThanOrEqual(placed.length);
      expect([here!.orders, here!.districts]).toEqual([there!.orders, there!.districts]);
    }, SOON);
  });
});
