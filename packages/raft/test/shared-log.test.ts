import { setImmediate } from "node:timers/promises";
import { MemoryFileSystem } from "@quorate/runtime/testing";
import { createEntry, type Entry } from "@quorate/replication/internal";
import { bytes, textOf } from "@quorate/test-kit/explorer";
import { describe, expect, it } from "vitest";
import { SharedLog } from "../src/host/shared-log.ts";
import { hardState, NOTHING, open } from "./shared-log-group.ts";

describe("a shared log", () => {
  it("reclaims the space of a deleted group, which does not return after a crash", async () => {
    const disk = new MemoryFileSystem();
    const log = await open(disk);
    await log.append("kept", NOTHING, hardState(1));
    const entries = Array.from({ length: 50 }, () => createEntry(1, "command", new Uint8Array(99)));
    for (let firstIndex = 1; firstIndex < 500; firstIndex += entries.length) {
      await log.append("gone", { resetTo: undefined, firstIndex, entries }, hardState(1));
    }
    const files = (await disk.list("/log")).length;
    await log.delete("gone", async () => {});
    await log.close();
    disk.crash();
    expect((await disk.list("/log")).length).toBeLessThan(files / 2);
    const again = await open(disk);
    expect(again.groups).toEqual(["kept"]);
    expect(again.deletingGroups).toEqual([]);
  });

  it("stays about as large as its live records", async () => {
    const disk = new MemoryFileSystem();
    const log = await open(disk);
    await log.append("idle", NOTHING, hardState(1));
    for (let index = 1; index <= 2_000; index++) {
      const entries = [createEntry(1, "command", bytes(`busy ${index}`))];
      await log.append("busy", { resetTo: undefined, firstIndex: index, entries });
      log.dropBefore("busy", index - 5);
    }
    await log.close();
    const again = await open(disk);
    const { firstIndex, entries } = await again.load("busy");
    expect(firstIndex).toBeGreaterThan(1_900);
    expect(textOf(entries.at(-1)!)).toBe("busy 2000");
    expect((await again.load("idle")).hardState).toMatchObject({ term: 1 });
  });
});

it.each<[string, (log: SharedLog) => unknown]>([
  ["compacted", (log) => log.dropBefore("red", 5)],
  ["replaced", (log) => log.append("red", { ...NOTHING, firstIndex: 1, entries: [sized(1)] })],
  ["reset", (log) => log.append("red", { ...NOTHING, resetTo: { index: 9, term: 1 } })],
  ["deleted", (log) => log.delete("red", async () => {})],
])("reclaims the space of a few large entries that are %s", async (_, release) => {
  for (const restarts of [false, true]) {
    const disk = new MemoryFileSystem();
    let log = await open(disk);
    await log.append("blue", { ...NOTHING, firstIndex: 1, entries: [sized(20_000)] });
    const entries = [50_000, 50_000, 50_000, 50_000, 1].map(sized);
    await log.append("red", { ...NOTHING, firstIndex: 1, entries });
    if (restarts) log = await log.close().then(() => open(disk));
    await release(log);
    await setImmediate();
    expect(await log.read("blue", 1, 1)).toHaveLength(1);
    await log.close();
    const files = (await disk.list("/log")).map((name) => disk.file(`/log/${name}`).size);
    expect(files.reduce((sum, size) => sum + size)).toBeLessThan(50_000);
  }
});

function sized(length: number): Entry {
  return createEntry(1, "command", new Uint8Array(length));
}
