import type { Consensus } from "@quorate/replication/member";
import { FileSystemError } from "@quorate/runtime";
import { expect, test } from "vitest";
import { A, createLab, type Node, second } from "./lab.ts";

const stockOf = (state: { stock: { soup: number } }): number => state.stock.soup;

export function restartCases(consensus: Consensus): void {
  test("a large state is not rewritten between calls, but is after a pause", async () => {
    const state = { soup: 100, menu: "x".repeat(2e6) };
    const { start, done, clock } = createLab(consensus, { peers: [A], state });
    const node = await start(A);
    await done(node.ready());
    await clock.advance(3_000);
    const { snapshotsTaken } = node.metrics();
    for (let count = 0; count < 10; count++) {
      await done(node.actions.buy(1));
      await clock.advance(500);
    }
    expect(node.metrics()).toMatchObject({ snapshotsTaken });
    await clock.advance(2_000);
    expect(node.metrics().snapshotsTaken).toBe(snapshotsTaken + 1);
  });

  test.each([
    [200_000, 500],
    [1_000_000, 2_000],
  ])("snapshots of %i bytes stay within the budget with a call every %i ms", async (bytes, ms) => {
    const state = { soup: 100, menu: "x".repeat(bytes) };
    const { start, done, clock } = createLab(consensus, { peers: [A], state });
    const node = await start(A);
    for (let count = 0; count < 20; count++) {
      await done(node.actions.buy(1));
      await clock.advance(ms);
    }
    expect(node.metrics().snapshotsTaken).toBeLessThanOrEqual((40 * clock.now()) / bytes + 3);
  });

  test("an idle snapshot is retried slowly until the disk has space", async () => {
    const { start, done, clock, disks } = createLab(consensus, { peers: [] });
    const node = await start(A);
    await done(node.actions.buy(1));
    await clock.advance(120);
    let failures = 0;
    disks.get(A)!.onOperation = ({ operation, path }) => {
      if (operation !== "write") return;
      failures++;
      throw new FileSystemError("no-space", path, "ENOSPC");
    };
    await clock.advance(5_000);
    expect([failures, node.explain().join()]).toEqual([1, expect.stringContaining("ENOSPC")]);
    disks.get(A)!.onOperation = () => {};
    await clock.advance(6_000);
    expect(node.explain()).toEqual([]);
  });

  test("a new version keeps the calls before a crash, without their action", async () => {
    const { start, kill, done } = createLab(consensus, { peers: [] });
    expect(await done((await start(A)).actions.buy(1))).toBe(9);
    await kill(A);
    expect(await done((await start(A, { ...second, actions: {} })).read(stockOf))).toBe(9);
  });

  test("a call that was left in the leader's log does not block a new version", async () => {
    const { startAll, start, done, clock } = createLab(consensus);
    const nodes = await startAll();
    const leader = nodes.find((node) => node.status().isLeader)!;
    const followers = nodes.filter((node) => node !== leader) as [Node, Node];
    await done(leader.actions.buy(1));
    for (const node of followers) await done(node.stop());
    const outcome = leader.actions.buy(1).catch((error) => error.code);
    await clock.advance(50);
    const upgraded = [
      await start(leader.address, second),
      await start(followers[0].address, second),
    ];
    expect(await outcome).toBe("outcome-unknown");
    expect(await done(Promise.all(upgraded.map((node) => node.read(stockOf))))).toEqual([8, 8]);
  });
}
