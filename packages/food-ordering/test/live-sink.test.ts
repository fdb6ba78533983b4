import type { Sink, SinkWriter } from "@quorate/stream";
import { beforeEach, describe, expect, it } from "vitest";
import { MemoryKv } from "./memory-kv.ts";
import { liveReport } from "../src/live/report.ts";
import { RETENTION_MS, type LiveRow, TABLES } from "../src/live/pipeline.ts";

const MINUTE_MS = 60_000;
const total = (table: LiveRow["table"], of: string, value: unknown): LiveRow => ({
  table,
  of,
  value,
});
const windowed = (table: LiveRow["table"], startMs: number, value: unknown, of = ""): LiveRow => {
  return { table, startMs, of, value };
};
const NOON_MS = Date.parse("2026-11-22T12:00:00Z");

describe("the live counts in the store", () => {
  let kv: MemoryKv;
  let isFirst: boolean;
  let sink: Sink<LiveRow>;
  let writer: SinkWriter<LiveRow>;

  beforeEach(async () => {
    kv = new MemoryKv();
    isFirst = false;
    sink = TABLES.sink(kv, { latest: async () => (isFirst ? undefined : "a checkpoint") });
    await sink.recover({ id: "live" }, []);
    writer = await sink.open({ id: "live", subtask: 0, subtasks: 1 });
  });

  async function prepared(checkpointId: number, ...rows: readonly LiveRow[]): Promise<unknown> {
    await writer.write(rows);
    return writer.prepare(checkpointId);
  }

  const altona = (orders: number): LiveRow =>
    total("totals", "Altona", { orders, revenueCents: 100 * orders });

  it("become visible atomically when their checkpoint completes", async () => {
    const transaction = await prepared(1, altona(1), altona(2), altona(3));
    expect(await liveReport(kv, 5)).toMatchObject({ checkpoint: 0, orders: 0, districts: [] });
    await writer.commit(transaction);
    expect(await liveReport(kv, 5)).toMatchObject({
      checkpoint: 1,
      orders: 3,
      revenueCents: 300,
      late: 0,
      districts: [{ district: "Altona", orders: 3, revenueCents: 300 }],
    });
    expect(await prepared(2)).toBeUndefined();
  });

  it("ignore a repeated or outdated commit", async () => {
    const first = await prepared(7, altona(1));
    const second = await prepared(9, altona(2));
    await writer.commit(first);
    await writer.commit(second);
    await writer.commit(first); // A delayed commit of a killed process.
    expect(await liveReport(kv, 5)).toMatchObject({ checkpoint: 9, orders: 2 });
    await sink.recover({ id: "live" }, [second]);
    expect(await liveReport(kv, 5)).toMatchObject({ checkpoint: 9, orders: 2 });
  });

  it("get a failed commit from the next run", async () => {
    const transaction = await prepared(1, altona(1));
    kv.trouble = "timeout"; // The write is applied, but its reply is lost.
    await expect(writer.commit(transaction)).rejects.toThrow(
      "was not confirmed by the store: timeout",
    );
    kv.trouble = undefined;
    await sink.recover({ id: "live" }, [structuredClone(transaction)]);
    expect(await liveReport(kv, 5)).toMatchObject({ checkpoint: 1, orders: 1 });
  });

  it("are deleted and recounted if the checkpoint is lost", async () => {
    await writer.commit(await prepared(9, altona(1)));
    isFirst = true;
    await sink.recover({ id: "live" }, []);
    writer = await sink.open({ id: "live", subtask: 0, subtasks: 1 });
    expect(await liveReport(kv, 5)).toMatchObject({ checkpoint: 0, orders: 0 });
    await writer.commit(await prepared(1, altona(2)));
    expect(await liveReport(kv, 5)).toMatchObject({ checkpoint: 1, orders: 2 });
    kv.trouble = "no-leader";
    await expect(sink.recover({ id: "live" }, [])).rejects.toThrow("progress: unavailable");
  });

  it("can exceed the size of one transaction", async () => {
    const rows = Array.from({ length: 350 }, (_, at) =>
      total("totals", `district ${at}`, { orders: 1, revenueCents: 2 }),
    );
    await writer.commit(await prepared(1, ...rows));
    const report = await liveReport(kv, 5);
    expect(report).toMatchObject({ checkpoint: 1, orders: 350, revenueCents: 700 });
    expect(report.districts).toHaveLength(350);
  });

  it("drop windows after a day, but never totals", async () => {
    const sales = { orders: 1, revenueCents: 5 };
    const old = windowed("minutes", NOON_MS, sales, "Altona");
    await writer.commit(await prepared(1, altona(1), old));
    const dayLater = windowed("minutes", NOON_MS + RETENTION_MS, sales, "a/b");
    await writer.commit(await prepared(2, dayLater));
    expect((await liveReport(kv, 3_000)).minutes).toHaveLength(2);
    const minuteLater = windowed("minutes", NOON_MS + RETENTION_MS + MINUTE_MS, sales, "Altona");
    await writer.commit(await prepared(3, minuteLater, old)); // A late row for an expired window.
    const { minutes, orders } = await liveReport(kv, 3_000);
    expect(orders).toBe(1);
    expect(minutes).toEqual([
      { start: "2026-11-23T12:00:00.000Z", district: "a/b", ...sales },
      { start: "2026-11-23T12:01:00.000Z", district: "Altona", ...sales },
    ]);
  });

  it("are reported with recent minutes, top dishes, delays and late orders", async () => {
    const minute = (at: number): number => NOON_MS + at * MINUTE_MS;
    const rows = [0, 1, 2].flatMap((at) => [
      windowed("minutes", minute(at), { orders: at, revenueCents: 0 }, "Altona"),
      windowed("delays", minute(at), { couriers: 2, totalMs: 30, maxMs: 20 }, "Altona"),
    ]);
    const dishes = [-2, -1, 0].map((at) =>
      windowed("dishes", minute(at), [{ dish: `${at}`, quantity: 1 }]),
    );
    const late = total("late", "Altona", { orders: 4, revenueCents: 1 });
    await writer.commit(await prepared(1, ...rows, ...dishes, late));
    const report = await liveReport(kv, 2, minute(2.5));
    expect(report.minutes.map(({ orders }) => orders)).toEqual([1, 2]);
    expect(report.topDishes).toEqual([{ dish: "-2", quantity: 1 }]); // from 11:58 to 12:03
    expect((await liveReport(kv, 2, minute(4.5))).topDishes).toEqual([{ dish: "0", quantity: 1 }]);
    expect((await liveReport(kv, 2, minute(5))).topDishes).toEqual([]);
    expect(report.courierDelays[0]).toEqual({
      start: "2026-11-22T12:01:00.000Z",
      district: "Altona",
      couriers: 2,
      meanMs: 15,
      maxMs: 20,
    });
    expect(report.late).toBe(4);
  });
});
