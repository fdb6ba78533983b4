import type { Consensus } from "@quorate/replication/member";
import { openBackup } from "@quorate/replication/replicate";
import { type FileSystem, FileSystemError } from "@quorate/runtime";
import { replaceFile } from "@quorate/runtime/internal";
import { expect, test } from "vitest";
import { booking } from "./booking.ts";
import { A, B, createLab, D, type Options, second, soupOf } from "./lab.ts";

const PATH = "/shop.backup";

async function contentsOf(disk: FileSystem): Promise<Uint8Array> {
  const file = await disk.open(PATH);
  const bytes = new Uint8Array(await file.size());
  await file.read(bytes, 0);
  await file.close();
  return bytes;
}

export function backupCases(consensus: Consensus): void {
  /** A lab whose nodes A and B have the backup of another cluster, which has sold three soups. */
  async function withBackup(options: Options = {}) {
    const lab = createLab(consensus);
    const source = await lab.start(D, { peers: [], ...options });
    await lab.done(source.actions.buy(3));
    await lab.done(source.backup(PATH));
    const bytes = await contentsOf(lab.disks.get(D)!);
    for (const address of [A, B]) await replaceFile(lab.disks.get(address)!, PATH, [bytes]);
    return { ...lab, source, bytes };
  }

  test("a follower's backup has every acknowledged call, and restores under another address", async () => {
    const { startAll, start, done, disks, isolate, heal } = createLab(consensus);
    const text = "x".repeat(600_000);
    const nodes = await startAll({ state: { soup: 10, text } });
    const [lagging, other] = nodes.filter((node) => !node.status().isLeader);
    isolate(lagging!.address);
    await done(other!.actions.buy(3));
    heal();
    await done(lagging!.backup(PATH));
    await replaceFile(disks.get(D)!, PATH, [await contentsOf(disks.get(lagging!.address)!)]);
    const restored = await start(D, { peers: [] });
    await done(restored.restore(PATH));
    expect(restored.readLocal((state) => state)).toEqual({ soup: 7, text });
  });

  test("an opened backup has the state, its version, time and index, and the timers in order", async () => {
    const { start, done, disks, clock } = createLab<typeof booking.actions>(consensus, booking);
    const node = await start(A, { peers: [], version: 3 });
    await done(node.actions.hold("broken", "cy", 1));
    await clock.advance(200);
    await done(node.actions.hold("1A", "ada", 9_000));
    const atMs = await done(node.actions.hold("1B", "bob", 5_000));
    await done(node.backup(PATH));
    const fileSystem = disks.get(A)!;
    expect(await openBackup(PATH, { fileSystem })).toMatchObject({
      state: node.readLocal((state) => state),
      version: 3,
      createdAtMs: expect.closeTo(clock.now(), -2),
      index: node.metrics().appliedIndex,
      timers: [
        { name: "1B", atMs, action: "expire", args: ["1B"] },
        { name: "1A" },
        { name: "broken", failure: { error: "RangeError: planned" } },
      ],
    });
    await replaceFile(fileSystem, PATH, [(await contentsOf(fileSystem)).subarray(0, -1)]);
    await expect(openBackup(PATH, { fileSystem })).rejects.toMatchObject({ code: "corrupt" });
  });

  test("a backup never replaces a file, and one that fails leaves nothing behind", async () => {
    const { source, done, disks, bytes } = await withBackup();
    const disk = disks.get(D)!;
    await done(source.actions.buy(1));
    await expect(done(source.backup(PATH))).rejects.toMatchObject({ code: "already-exists" });
    expect(await contentsOf(disk)).toEqual(bytes);
    await expect(done(Promise.all([source.backup("/x"), source.backup("/x")]))).rejects.toThrow(
      FileSystemError,
    );
    disk.onOperation = ({ operation, path }) => {
      if (operation === "sync" && path.includes("bad"))
        throw new FileSystemError("io-error", path, "");
    };
    await expect(done(source.backup("/bad/x"))).rejects.toMatchObject({ code: "io-error" });
    expect(await disk.list("/bad")).toEqual([]);
  });

  test("a backup that is cut or changed at any byte is rejected, and the cluster stays new", async () => {
    const { start, done, disks, bytes } = await withBackup();
    const node = await start(A, { peers: [] });
    for (const [at, byte] of bytes.entries()) {
      for (const wrong of [bytes.subarray(0, at), bytes.with(at, byte ^ 1)]) {
        await replaceFile(disks.get(A)!, "/wrong", [wrong]);
        await expect(node.restore("/wrong")).rejects.toMatchObject({ code: "corrupt" });
      }
    }
    await done(node.restore(PATH));
  });

  test("a cluster accepts one restore, also of two concurrent ones and after a restart", async () => {
    const { startAll, done } = await withBackup();
    const [a, b] = await startAll();
    const codes = [a, b].map((node) => node.restore(PATH).catch((error) => error.code));
    expect(new Set(await done(Promise.all(codes)))).toEqual(new Set(["not-empty", undefined]));
    const [restarted] = await startAll();
    await expect(done(restarted.restore(PATH))).rejects.toMatchObject({ code: "not-empty" });
    expect(await done(restarted.read(soupOf))).toBe(7);
  });

  test("a restore does not overwrite a call that its node has not seen yet", async () => {
    const { startAll, done, isolate, heal } = await withBackup();
    const [a, b] = await startAll();
    isolate(A);
    await done(b.actions.buy(1));
    heal();
    await expect(done(a.restore(PATH))).rejects.toMatchObject({ code: "not-empty" });
    expect(await done(a.read(soupOf))).toBe(9);
  });

  test("calls that have changed nothing do not block a restore", async () => {
    const { startAll, done } = await withBackup();
    const [a, b] = await startAll();
    await expect(done(b.actions.buy(99))).rejects.toThrow("sold out");
    await done(a.restore(PATH));
    expect(await done(b.read(soupOf))).toBe(7);
  });

  test("an older backup is migrated", async () => {
    const { startAll, done } = await withBackup();
    const [a, b] = await startAll(second);
    await done(a.restore(PATH));
    expect(await done(b.actions.buy(1))).toBe(6);
  });

  test("a newer backup is rejected", async () => {
    const { start } = await withBackup({ version: 2 });
    const node = await start(A, { peers: [], migrate: (state) => state });
    await expect(node.restore(PATH)).rejects.toMatchObject({ code: "version-mismatch" });
  });
}
