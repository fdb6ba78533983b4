import type { Consensus } from "@quorate/replication/member";
import { FileSystemError, seededRandom } from "@quorate/runtime";
import { readFile } from "@quorate/runtime/internal";
import { expect, test } from "vitest";
import { TO } from "./backup-lab.ts";
import { BACKED_UP, createHistoryLab, MINUTE, SHOP, textOf } from "./history-lab.ts";
import { A } from "./lab.ts";

/** Slow heartbeats let virtual hours pass quickly. */
const QUIET_LOG = { heartbeatMs: 2_000, electionTimeoutMs: 10_000 };

export function limitCases(consensus: Consensus): void {
  test("the window can be restored, what is older is deleted, and an idle reader still resumes", async () => {
    const { start, done, read, buyEach, clock, operate, filesOn, shared, disks } =
      createHistoryLab(consensus);
    const options = { ...BACKED_UP, peers: [], log: QUIET_LOG, history: { keepMs: MINUTE } };
    let node = await start(A, options);
    const times: number[] = [];
    for (let count = 1; count <= 12; count++) {
      await buyEach(node, [1]);
      times.push(Math.ceil(clock.now()));
      await clock.advance(15_000);
    }
    node = await start(A, options);
    const soupAt = async (timeMs: number) =>
      (await operate(A, "getAt", { moment: { timeMs }, path: ["soup"], limit: 1 })).value;
    expect([await soupAt(times[8]!), await soupAt(times[10]!)]).toEqual([991, 989]);
    await expect(soupAt(times[3]!)).rejects.toMatchObject({ code: "history-missing" });
    const [first] = await read(node, 1);
    const [last] = await read(node, 1, "now");
    expect(first).toMatchObject({ kind: "gap" });
    await done(node.actions.buy(5_000).catch(() => {}));
    await clock.advance(3 * MINUTE);
    node = await start(A, options);
    await clock.advance(MINUTE);
    await expect(read(node, 1, first.position)).rejects.toMatchObject({ code: "history-missing" });
    // One state is left, and one file without records.
    for (const names of [await filesOn(A), await shared.list(`${TO}/history`)])
      expect(names.map((name) => name.split(".")[1]!).sort()).toEqual(["calls", "state"]);
    const [summary] = await filesOn(A);
    expect((await readFile(disks.get(A)!, `/data/history/${summary}`)).length).toBeLessThan(80);
    await buyEach(node, [2]);
    expect((await read(node, 1, last.position)).map(textOf)).toEqual(["buy 2"]);
  });

  test("a node keeps maxBytes, and reads older changes from the location of the backups", async () => {
    const { start, done, read, clock, filesOn, disks } = createHistoryLab(consensus);
    const random = seededRandom("padding");
    const noise = Buffer.from(Array.from({ length: 600_000 }, () => 256 * random.next())).toString(
      "base64",
    );
    const options = { ...BACKED_UP, peers: [], history: { maxBytes: 5_000_000 } };
    const node: any = await start(A, options);
    await done(node.actions.buy(1));
    for (let count = 0; count < 24; count++) {
      await done(
        node.actions.pad(
          noise.slice(count * 20_000) + noise.slice(0, count * 20_000).toUpperCase(),
        ),
      );
      await clock.advance(500);
    }
    await clock.advance(15_000);
    let bytes = 0;
    for (const name of await filesOn(A))
      bytes += (await readFile(disks.get(A)!, `/data/history/${name}`)).length;
    expect(bytes).toBeLessThanOrEqual(5_000_000);
    expect(node.metrics().historyBytes).toBe(bytes);
    expect((await read(node, 26)).map(({ action }) => action)).toEqual([
      undefined,
      "buy",
      ...Array(24).fill("pad"),
    ]);
  });

  test("a disk that refuses the history stops no call and no snapshot, and is reported", async () => {
    const { start, buyEach, clock, disks, warnings } = createHistoryLab(consensus);
    disks.get(A)!.onOperation = ({ path, operation }) => {
      if (path.includes("/history/") && operation === "write")
        throw new FileSystemError("no-space", path, "it is full");
    };
    const node = await start(A, { ...SHOP, peers: [] });
    await buyEach(node, [1, 2]);
    await clock.advance(5_000);
    expect([node.explain().join(), node.metrics().snapshotsTaken > 0]).toEqual([
      expect.stringContaining("it is full"),
      true,
    ]);
    expect(warnings("QUORATE_HISTORY_FAILED")).toHaveLength(1);
    disks.get(A)!.onOperation = () => {};
    await clock.advance(15_000);
    expect(node.explain()).toEqual([]);
  });
}
