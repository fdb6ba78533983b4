import { mkdtempDisposable, readFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Consensus } from "@quorate/replication/member";
import { defineState } from "@quorate/replication/replicate";
import { replicateInMemoryWith } from "@quorate/replication/replicate/internal";
import { MemoryFileSystem } from "@quorate/runtime/testing";
import { expect, onTestFinished, test, vi } from "vitest";

const HOUR_MS = 3_600_000;

const lists = defineState({
  state: { shapes: [] as string[] },
  actions: {
    draw(state, shape: string) {
      state.shapes.push(shape);
      this.schedule(shape, this.now + HOUR_MS, "erase", shape);
    },
    erase: (state, shape: string) => void state.shapes.splice(state.shapes.indexOf(shape), 1),
  },
  queries: { all: (state) => state.shapes },
});

const sets = defineState({
  version: 2,
  state: { shapes: new Set<string>() },
  actions: { erase: (state, shape: string) => state.shapes.delete(shape) },
  queries: { all: (state) => state.shapes },
  migrate: (old) => ({ shapes: new Set<string>(old.shapes) }),
});

export function rehearsalCases(consensus: Consensus): void {
  async function start(options: object = {}) {
    const cluster = await replicateInMemoryWith(consensus, { ...lists, ...options });
    onTestFinished(() => cluster.stop());
    return cluster;
  }

  async function writeBackup(options: object = {}, path?: string): Promise<string> {
    const directory = await mkdtempDisposable(join(tmpdir(), "quorate-rehearsal-"));
    onTestFinished(() => directory.remove());
    path ??= join(directory.path, "shapes.backup");
    const { nodes } = await start(options);
    await nodes[0].actions.draw("circle");
    await nodes[1].backup(path);
    return path;
  }

  test("a backup on disk is upgraded node by node, with its timers, and is left unchanged", async () => {
    const restoreFrom = await writeBackup();
    const bytes = await readFile(restoreFrom);
    const old = await start({ restoreFrom });
    for (const node of old.nodes)
      expect(node.readLocal(({ shapes }) => shapes)).toEqual(["circle"]);
    await old.client.actions.draw("square");
    const cluster = await old.upgrade(sets);
    for (const node of cluster.nodes)
      expect(node.readLocal(({ shapes }) => shapes)).toEqual(new Set(["circle", "square"]));
    await cluster.restart(0);
    await cluster.advance(HOUR_MS);
    expect(await cluster.nodes[0].queries.all()).toEqual(new Set());
    expect(await readFile(restoreFrom)).toEqual(bytes);
  });

  test("a migration that fails on the backup's data ends the upgrade, and the old nodes serve", async () => {
    const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
    onTestFinished(() => warn.mockRestore());
    const cluster = await start({ restoreFrom: await writeBackup() });
    const migrate = (old: { shapes: string[] }): never => {
      throw new Error(`cannot convert a ${old.shapes[0]}`);
    };
    await expect(cluster.upgrade({ ...sets, migrate })).rejects.toMatchObject({
      code: "version-mismatch",
      message: expect.stringContaining("cannot convert a circle"),
    });
    expect(cluster.nodes.map((node) => node.metrics().codeVersion)).toEqual([2, 1, 1]);
    expect((await cluster.restart(1)).metrics().codeVersion).toBe(1);
    expect(await cluster.client.queries.all()).toEqual(["circle"]);
  });

  test("restart gives a definition to one node, and an invalid one stops none", async () => {
    const cluster = await start();
    await expect(cluster.restart(0, { ...sets, version: 0 })).rejects.toThrow("version must be");
    await cluster.nodes[0].actions.draw("circle");
    await cluster.restart(0, sets);
    expect(await cluster.client.queries.all()).toEqual(["circle"]);
    expect(await (await cluster.restart(1, sets)).queries.all()).toEqual(new Set(["circle"]));
  });

  test("an upgrade of a node that reaches no leader is rejected", async () => {
    const cluster = await start({ timeoutMs: 300 });
    cluster.isolate(0);
    await expect(cluster.upgrade(sets)).rejects.toMatchObject({ code: "unavailable" });
  });

  test("a renamed property without a new version ends the upgrade", async () => {
    const cluster = await start();
    await cluster.nodes[0].actions.draw("circle");
    await expect(cluster.upgrade({ state: { figures: [] }, actions: {} })).rejects.toThrow(
      "without a new version",
    );
  });

  test("a directory stands for its newest scheduled backup", async () => {
    const fileSystem = new MemoryFileSystem();
    await fileSystem.makeDirectory("/backups");
    const { nodes } = await start({ fileSystem });
    for (const sequence of [1, 2]) {
      await nodes[0].actions.draw(`shape ${sequence}`);
      const digests = "-0123456789ab".repeat(3);
      await nodes[0].backup(`/backups/0000000${sequence}-2027-01-01T000000.000Z${digests}.backup`);
    }
    const cluster = await start({ restoreFrom: "/backups", fileSystem });
    expect(await cluster.client.queries.all()).toEqual(["shape 1", "shape 2"]);
  });

  test("backups use the given file system, and a missing one is an error", async () => {
    const fileSystem = new MemoryFileSystem();
    const restoreFrom = await writeBackup({ fileSystem }, "/only-in-memory.backup");
    const cluster = await start({ restoreFrom, fileSystem });
    expect(await cluster.client.queries.all()).toEqual(["circle"]);
    await expect(start({ restoreFrom })).rejects.toMatchObject({ code: "not-found" });
  });
}
