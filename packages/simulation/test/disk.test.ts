import { type File, type FileSystem, FileSystemError } from "@quorate/runtime";
import { MemoryFileSystem } from "@quorate/runtime/testing";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { createSimulation, type DiskOptions, type SimulatedNode } from "../src/index.ts";

type Step =
  | { readonly kind: "write" | "writeDurably"; readonly position: number; readonly length: number }
  | { readonly kind: "truncate"; readonly size: number }
  | { readonly kind: "sync" }
  | { readonly kind: "crash" };

const steps = fc.array(
  fc.oneof(
    fc.record({
      kind: fc.constantFrom("write" as const, "writeDurably" as const),
      position: fc.nat(9_000),
      length: fc.nat(5_000),
    }),
    fc.record({ kind: fc.constant("truncate" as const), size: fc.nat(12_000) }),
    fc.constantFrom({ kind: "sync" } as const, { kind: "crash" } as const),
  ),
  { maxLength: 15 },
);

async function contentOf(file: File): Promise<Uint8Array> {
  const bytes = new Uint8Array((await file.size()) + 10);
  return bytes.subarray(0, await file.read(bytes, 0));
}

async function applyStep(step: Exclude<Step, { kind: "crash" }>, file: File, fill: number) {
  if (step.kind === "sync") return file.sync();
  if (step.kind === "truncate") return file.truncate(step.size);
  return file[step.kind](new Uint8Array(step.length).fill(fill), step.position);
}

async function createFile(fileSystem: FileSystem): Promise<void> {
  await fileSystem.makeDirectory("/d");
  const file = await fileSystem.open("/d/file", { create: "new" });
  await fileSystem.syncDirectory("/d");
  await file.close();
}

async function withDisk(
  disk: DiskOptions,
  damagedNodes = 0,
): Promise<{ world: ReturnType<typeof createSimulation>; node: SimulatedNode<FileSystem> }> {
  const world = createSimulation({ seed: 7, disk, damagedNodes });
  const node = world.node("a", ({ fileSystem }) => fileSystem);
  await node.start();
  return { world, node };
}

describe("a simulated disk", () => {
  it("agrees with MemoryFileSystem on reads and on data lost in a crash", async () => {
    await fc.assert(
      fc.property(steps, async (program) => {
        const { world, node } = await withDisk({ atPowerLoss: "vanish" });
        const model = new MemoryFileSystem();
        await world.settled(createFile(node.instance!));
        await createFile(model);
        for (const [at, step] of program.entries()) {
          if (step.kind === "crash") {
            await node.restart();
            model.crash();
            continue;
          }
          const ours = await world.settled(node.instance!.open("/d/file"));
          await world.settled(applyStep(step, ours, at + 1));
          await applyStep(step, await model.open("/d/file"), at + 1);
        }
        const ours = await world.settled(node.instance!.open("/d/file"));
        const found = await world.settled(contentOf(ours));
        expect(found).toEqual(await contentOf(await model.open("/d/file")));
      }),
      { numRuns: 60 },
    );
  });

  it.each([
    ["/file", "/"],
    ["file", "."],
    ["/d/file", "/d/"],
    ["/d//./file", "/d"],
  ])("persists and lists %s in the directory %s", async (path, directory) => {
    const { world, node } = await withDisk({ atPowerLoss: "vanish" });
    await world.settled(node.instance!.makeDirectory("/d"));
    await world.settled(node.instance!.makeDirectory("/"));
    await world.settled(node.instance!.open(path, { create: "new" }));
    await world.settled(node.instance!.syncDirectory(directory));
    await node.restart();
    expect(await world.settled(node.instance!.list(directory))).toContain("file");
  });

  it("rejects the sync of a directory that does not exist", async () => {
    const { world, node } = await withDisk({});
    const syncing = world.settled(node.instance!.syncDirectory("/missing"));
    await expect(syncing).rejects.toMatchObject({ code: "not-found" });
  });

  it("rejects a write without a position or with a string for bytes", async () => {
    const { world, node } = await withDisk({});
    const file = await world.settled(node.instance!.open("/file", { create: "new" }));
    expect(() => file.write(Uint8Array.of(1), undefined as never)).toThrow("position must be");
    expect(() => file.writeDurably("text" as never, 0)).toThrow("must be a Uint8Array");
  });

  it("takes the configured latency for an operation", async () => {
    const { world, node } = await withDisk({ latencyMs: { min: 5, max: 5 } });
    const before = world.clock.now();
    await world.settled(node.instance!.makeDirectory("/d"));
    expect(world.clock.now() - before).toBe(5);
  });

  it("lets unsynced writes survive, vanish or tear in a crash", async () => {
    const { world, node } = await withDisk({});
    await world.settled(createFile(node.instance!));
    for (let round = 0; round < 20; round++) {
      const file = await world.settled(node.instance!.open("/d/file"));
      await world.settled(file.write(new Uint8Array(4_096).fill(round), 0));
      await node.restart();
    }
    const counts = world.trace.counts();
    for (const fate of ["survived", "vanished", "torn"]) {
      expect(counts[`pending write ${fate}`]).toBeGreaterThan(0);
    }
  });

  it("tears an unsynced write at sector boundaries", async () => {
    const { world, node } = await withDisk({});
    await world.settled(createFile(node.instance!));
    let tornWrites = 0;
    for (let round = 1; round <= 20; round++) {
      const file = await world.settled(node.instance!.open("/d/file"));
      await world.settled(file.write(new Uint8Array(4_096).fill(round), 0));
      await node.restart();
      const content = await world.settled(node.instance!.open("/d/file").then(contentOf));
      const written = content.filter((byte) => byte === round).length;
      expect(written % 512).toBe(0);
      if (written > 0 && written < 4_096) tornWrites++;
    }
    expect(tornWrites).toBeGreaterThan(0);
  });

  it("retains synced writes in a crash, and loses unsynced writes and names", async () => {
    const { world, node } = await withDisk({ atPowerLoss: "vanish" });
    await world.settled(createFile(node.instance!));
    const file = await world.settled(node.instance!.open("/d/file"));
    await world.settled(file.write(Uint8Array.of(1), 0));
    await world.settled(file.sync());
    await world.settled(file.write(Uint8Array.of(2), 1));
    await world.settled(node.instance!.open("/d/unsynced", { create: "new" }));
    await node.restart();
    expect(await world.settled(node.instance!.list("/d"))).toEqual(["file"]);
    const content = await world.settled(node.instance!.open("/d/file").then(contentOf));
    expect(content).toEqual(Uint8Array.of(1));
  });

  it("misdirects no write unless damagedNodes allows it", async () => {
    const { world, node } = await withDisk({ misdirectProbability: 1 });
    const file = await world.settled(node.instance!.open("/file", { create: "new" }));
    await world.settled(file.writeDurably(new Uint8Array(100_000), 0));
    await world.settled(file.writeDurably(Uint8Array.of(42), 7));
    expect((await world.settled(contentOf(file))).indexOf(42)).toBe(7);
  });

  it("treats a write in flight during a crash as unsynced", async () => {
    const kept = new Set<number>();
    for (let seed = 0; seed < 12; seed++) {
      const world = createSimulation({ seed, disk: { latencyMs: { min: 5, max: 5 } } });
      const node = world.node("a", ({ fileSystem }) => fileSystem);
      await node.start();
      await world.settled(createFile(node.instance!));
      const file = await world.settled(node.instance!.open("/d/file"));
      void file.writeDurably(Uint8Array.of(1), 0);
      await world.run(2);
      await node.restart();
      const again = await world.settled(node.instance!.open("/d/file"));
      kept.add(await world.settled(again.size()));
    }
    expect(kept).toEqual(new Set([0, 1]));
  });

  it("loses no completed write when the process is killed", async () => {
    const { world, node } = await withDisk({});
    await world.settled(createFile(node.instance!));
    const file = await world.settled(node.instance!.open("/d/file"));
    await world.settled(file.write(Uint8Array.of(1, 2, 3), 0));
    node.kill();
    await node.start();
    const again = await world.settled(node.instance!.open("/d/file"));
    expect(await world.settled(contentOf(again))).toEqual(Uint8Array.of(1, 2, 3));
  });

  it("ignores operations submitted after the process died", async () => {
    const { world, node } = await withDisk({});
    await world.settled(createFile(node.instance!));
    const file = await world.settled(node.instance!.open("/d/file"));
    node.kill();
    for (let position = 0; position < 20; position++) void file.write(Uint8Array.of(1), position);
    await node.start();
    node.kill(); // writes in flight may take effect here
    await node.start();
    const again = await world.settled(node.instance!.open("/d/file"));
    expect(await world.settled(contentOf(again))).toEqual(new Uint8Array());
  });

  it("never persists data whose sync failed, even after a later sync", async () => {
    const { world, node } = await withDisk({ atPowerLoss: "vanish" });
    await world.settled(createFile(node.instance!));
    const file = await world.settled(node.instance!.open("/d/file"));
    await world.settled(file.write(Uint8Array.of(1), 0));
    node.disk.setFaults({ syncErrorProbability: 1, atPowerLoss: "vanish" });
    await expect(world.settled(file.sync())).rejects.toMatchObject({ code: "io-error" });
    node.disk.setFaults({ atPowerLoss: "vanish" });
    await world.settled(file.sync());
    expect(await world.settled(file.size())).toBe(1);
    await node.restart();
    const again = await world.settled(node.instance!.open("/d/file"));
    expect(await world.settled(again.size())).toBe(0);
    expect(world.trace.counts()["sync error"]).toBe(1);
  });

  it.each<[string, DiskOptions, (file: File) => Promise<unknown>, string]>([
    ["read error", { readErrorProbability: 1 }, (f) => f.read(new Uint8Array(1), 0), "io-error"],
    ["write error", { writeErrorProbability: 1 }, (f) => f.write(Uint8Array.of(1), 0), "io-error"],
    ["write without space", { capacityBytes: 0 }, (f) => f.write(Uint8Array.of(1), 0), "no-space"],
  ])("%s: rejects the operation and is counted", async (fault, options, act, code) => {
    const { world, node } = await withDisk({});
    await world.settled(createFile(node.instance!));
    const file = await world.settled(node.instance!.open("/d/file"));
    node.disk.setFaults(options);
    await expect(world.settled(act(file))).rejects.toMatchObject({ code });
    await expect(world.settled(act(file))).rejects.toBeInstanceOf(FileSystemError);
    expect(world.trace.counts()[fault]).toBe(2);
  });

  it("corrupts data on at most damagedNodes nodes", async () => {
    const world = createSimulation({ seed: 1, damagedNodes: 1 });
    const nodes = ["a", "b"].map((name) => world.node(name, ({ fileSystem }) => fileSystem));
    for (const node of nodes) {
      await node.start();
      await world.settled(createFile(node.instance!));
      const file = await world.settled(node.instance!.open("/d/file"));
      await world.settled(file.writeDurably(new Uint8Array(1_000), 0));
    }
    const [first, second] = nodes as [SimulatedNode<FileSystem>, SimulatedNode<FileSystem>];
    expect(first.disk.rot((path) => path === "/nothing")).toBe(false);
    expect(first.disk.rot()).toBe(true);
    expect(second.disk.rot()).toBe(false);
    expect(second.disk.wipe()).toBe(false);
    const file = await world.settled(first.instance!.open("/d/file"));
    const bits = (await world.settled(contentOf(file))).filter((byte) => byte !== 0);
    expect(bits).toHaveLength(1);
    expect(first.disk.wipe()).toBe(true);
    await expect(world.settled(first.instance!.open("/d/file"))).rejects.toMatchObject({
      code: "not-found",
    });
    expect(world.trace.counts()).toMatchObject({ "bit rot": 1, "disk wiped": 1 });
  });

  it("reports success for a misdirected write that lands elsewhere", async () => {
    const { world, node } = await withDisk({}, 1);
    await world.settled(createFile(node.instance!));
    const file = await world.settled(node.instance!.open("/d/file"));
    await world.settled(file.writeDurably(new Uint8Array(100_000), 0));
    node.disk.setFaults({ misdirectProbability: 1 });
    await world.settled(file.writeDurably(Uint8Array.of(42), 7));
    const content = await world.settled(contentOf(file));
    expect(content.indexOf(42)).not.toBe(7);
    expect(content.filter((byte) => byte === 42)).toHaveLength(1);
    expect(world.trace.counts()["misdirected write"]).toBe(1);
  });
});

describe("the simulated disk's slow operations and directories", () => {
  it("an operation takes slowMs with the probability slowProbability", async () => {
    const world = createSimulation({ seed: 7, disk: { slowProbability: 1, slowMs: 250 } });
    const disk = await world.node("a", ({ fileSystem }) => fileSystem).start();
    const startedMs = world.clock.now();
    const finishedMs = await world.settled(disk.makeDirectory("/d").then(() => world.clock.now()));
    expect(finishedMs - startedMs).toBeCloseTo(250);
  });

  it("syncDirectory covers a new file that was renamed in from another directory", async () => {
    const { world, node } = await withDisk({ atPowerLoss: "vanish" });
    node.crash();
    const disk = await node.start();
    await world.settled(disk.makeDirectory("/d"));
    await world.settled(disk.makeDirectory("/tmp"));
    await world.settled(disk.open("/tmp/new", { create: "new" }));
    await world.settled(disk.rename("/tmp/new", "/d/new"));
    await world.settled(disk.syncDirectory("/d"));
    node.crash();
    expect(await world.settled((await node.start()).list("/d"))).toContain("new");
  });
});
