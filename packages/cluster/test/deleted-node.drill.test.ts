import { cp, mkdtemp, rename, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { healthLine } from "../src/gateway/commands/health-line.ts";
import { openClusterDirectory } from "../src/nodes/cluster-directory.ts";
import { ClusterNodes } from "../src/nodes/cluster-nodes.ts";
import type { Replication } from "../src/nodes/create-shard.ts";

const SOON = { timeout: 120_000, interval: 100 };

describe("a local cluster in which node directories are deleted", { timeout: 300_000 }, () => {
  let directory: string;

  beforeEach(async () => {
    directory = await mkdtemp(join(tmpdir(), "quorate-deleted-"));
  });

  afterEach(() => rm(directory, { recursive: true }));

  async function open(replication: Replication): Promise<ClusterNodes> {
    const stores = { shards: ["soups"], queue: true };
    return ClusterNodes.open(await openClusterDirectory(directory, { nodes: 3 }), {
      ...stores,
      program: join(import.meta.dirname, "node-program.js"),
      args: (start) => [JSON.stringify({ ...start, ...stores, replication })],
      timeoutMs: 60_000,
    });
  }

  it.each(["multi-raft", "paxos"] as const)(
    "repairs one node by itself, with %s",
    async (replication) => {
      await using nodes = await open(replication);
      await nodes.start();
      const soups = nodes.stores.get("soups")!;
      await soups.put("ramen", "9");
      const n1 = nodes.process("n1");
      const halted = new Promise((resolve) =>
        n1.onEvent(({ kind }) => kind === "halted" && resolve(kind)),
      );
      n1.pause();
      await rm(join(directory, "n1"), { recursive: true });
      n1.resume();
      await halted;
      await expect.poll(() => n1.isUp && !nodes.members.pending, SOON).toBe(true);

      // With another node down, every write needs n1.
      await nodes.process("n3").stop();
      expect(await soups.put("pho", "8")).toMatchObject({ kind: "committed" });
      expect(await soups.getString("ramen")).toBe("9");
      expect(await nodes.config.set("open", "yes")).toEqual({ open: "yes" });
    },
  );

  it.each([
    ["paxos", ["soups", "coordination", "config"]],
    ["raft", ["soups"]],
  ] as const)(
    "names the repair for each lost part with %s, and is healthy after it",
    async (replication, parts) => {
      await using nodes = await open(replication);
      await nodes.start();
      const soups = nodes.stores.get("soups")!;
      await soups.put("ramen", "9");
      const health = async () => healthLine(await nodes.status(), []);
      const n1 = nodes.process("n1");
      await expect.poll(health, SOON).toContain("Healthy");
      for (const part of parts) {
        await n1.takeDown();
        await rm(join(directory, "n1", part), { recursive: true });
        await n1.startAgain().catch(() => {}); // It may halt before it is up.
        if (replication === "raft") await expect.poll(() => n1.halted, SOON).toBeDefined();
        await expect.poll(health, SOON).toContain('"nodes repair n1"');
        await nodes.members.repair("n1");
        await expect.poll(health, SOON).toContain("Healthy");
      }
      await nodes.process("n3").stop();
      expect(await soups.put("pho", "8")).toMatchObject({ kind: "committed" });
    },
  );

  it("halts a node for a repair if its log is missing, or its earlier volume returns", async () => {
    const [own, earlier] = [join(directory, "n1"), join(directory, "earlier")];
    await using first = await open("multi-raft");
    await first.start();
    await first.stores.get("soups")!.put("ramen", "9");
    await first.stop();
    await cp(own, earlier, { recursive: true });
    const restoreVolume = () => rm(own, { recursive: true }).then(() => rename(earlier, own));
    for (const change of [() => rm(join(own, "raft"), { recursive: true }), restoreVolume]) {
      await change();
      await using nodes = await open("multi-raft");
      await nodes.start();
      await expect.poll(() => nodes.process("n1").halted, SOON).toBeDefined();
      await nodes.members.repair("n1");
      await nodes.process("n3").stop();
      expect(await nodes.stores.get("soups")!.getString("ramen")).toBe("9");
    }
  });

  it("does not start after a majority has lost its data, and names the remedy", async () => {
    await using first = await open("multi-raft");
    await first.start();
    await first.stop();
    for (const id of ["n1", "n2"]) await rm(join(directory, id), { recursive: true });
    await using second = await open("multi-raft");
    await expect(second.start()).rejects.toThrow(/^no majority .*its data is gone.*up --restore/);
  });
});
