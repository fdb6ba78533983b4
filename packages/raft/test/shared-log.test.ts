import { setImmediate } from "node:timers/promises";
import { MemoryFileSystem } from "@quorate/runtime/testing";
import { createEntry, Entries, type Entry } from "@quorate/replication/internal";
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
      await log.append(
        "gone",
        { resetTo: undefined, firstIndex, entries: Entries.of(entries) },
        hardState(1),
      );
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

  it.each([1, 2])(
    "copies only the live entries of a run, so truncated ones do not return (from %i)",
    async (first) => {
      const disk = new MemoryFileSystem();
      const log = await open(disk);
      const append = (group: string, firstIndex: number, term: number, ...texts: string[]) => {
        const entries = Entries.of(texts.map((text) => createEntry(term, "command", bytes(text))));
        return log.append(group, { resetTo: undefined, firstIndex, entries });
      };
      await append("cut", 1, 1, "a", "b", "c", "d", "e");
      await append("cut", 4, 2, "D");
      log.dropBefore("cut", first);
      for (let index = 1; index <= 300; index++) {
        await append("busy", index, 1, "x".repeat(100));
        log.dropBefore("busy", index);
      }
      expect((await log.read("cut", 3, 4)).map(textOf)).toEqual(["c", "D"]);
      await log.close();
      const { firstIndex, entries } = await (await open(disk)).load("cut");
      expect([firstIndex, ...entries.map(textOf)]).toEqual([
        first,
        ...["a", "b", "c", "D"].slice(first - 1),
      ]);
    },
  );

  it("does not bring back the entries of a run that are truncated while it is written", async () => {
    const log = await open(new MemoryFileSystem());
    const append = (firstIndex: number, term: number, ...texts: string[]) => {
      const entries = Entries.of(texts.map((text) => createEntry(term, "command", bytes(text))));
      return log.append("cut", { resetTo: undefined, firstIndex, entries });
    };
    await Promise.all([append(1, 1, "a", "b", "c", "d"), append(3, 2, "C")]);
    expect((await log.read("cut", 1, 3)).map(textOf)).toEqual(["a", "b", "C"]);
    await log.close();
  });

  it("reads any range of a write that needs several records", async () => {
    const log = await open(new MemoryFileSystem());
    const entries = Array.from({ length: 7 }, (_, at) =>
      createEntry(at + 1, "command", new Uint8Array(400_000)),
    );
    await log.append("large", { resetTo: undefined, firstIndex: 1, entries: Entries.of(entries) });
    expect((await log.read("large", 2, 7)).map(({ term }) => term)).toEqual([2, 3, 4, 5, 6, 7]);
    expect(await log.read("large", 7, 8)).toEqual([]);
    await log.close();
  });

  it("stays about as large as its live records", async () => {
    const disk = new MemoryFileSystem();
    const log = await open(disk);
    await log.append("idle", NOTHING, hardState(1));
    for (let index = 1; index <= 2_000; index++) {
      const entries = [createEntry(1, "command", bytes(`busy ${index}`))];
      await log.append("busy", {
        resetTo: undefined,
        firstIndex: index,
        entries: Entries.of(entries),
      });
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

describe("cleaning a shared log", () => {
  const PAYLOAD = "compacted".padEnd(600);

  /** Writes 100 entries of "busy", and among them a hard state and two entries of "slow". */
  async function filled() {
    const disk = new MemoryFileSystem();
    const log = await open(disk);
    await log.append("slow", NOTHING, hardState(1));
    for (let index = 1; index <= 100; index++) {
      await appendText(log, "busy", index, PAYLOAD);
      if (index % 40 === 0) await appendText(log, "slow", index / 40, `slow ${index / 40}`);
    }
    return { disk, log };
  }

  /** Changes every stored copy of `text`, so that reading its record fails. */
  async function corrupt(disk: MemoryFileSystem, text: string): Promise<void> {
    for (const name of await disk.list("/log")) {
      const file = await disk.open(`/log/${name}`);
      const content = Buffer.alloc(await file.size());
      await file.read(content, 0);
      const changed = content.toString("latin1").replaceAll(text, text.toUpperCase());
      await file.writeDurably(Buffer.from(changed, "latin1"), 0);
      await file.close();
    }
  }

  it("reads no dead record, and retains the live ones among them", async () => {
    const { disk, log } = await filled();
    await corrupt(disk, "compacted");
    for (let index = 101; index <= 150; index++)
      await appendText(log, "busy", index, "".padEnd(600));
    log.dropBefore("busy", 150);
    await setImmediate();
    await appendText(log, "slow", 3, "slow 3");
    await log.close();
    disk.crash();
    const slow = await (await open(disk)).load("slow");
    expect(slow.hardState).toMatchObject({ term: 1 });
    expect(slow.entries.map(textOf)).toEqual(["slow 1", "slow 2", "slow 3"]);
  });

  it("does not copy a corrupt live record, and rejects further writes", async () => {
    const { disk, log } = await filled();
    await corrupt(disk, "slow 1");
    log.dropBefore("busy", 100);
    await setImmediate();
    await expect(appendText(log, "slow", 3, "slow 3")).rejects.toMatchObject({ code: "damaged" });
  });

  it("does not restore a record that is superseded while it is read", async () => {
    const { disk, log } = await filled();
    log.dropBefore("busy", 100);
    await log.append("slow", NOTHING, hardState(2));
    await setImmediate();
    await log.close();
    expect((await (await open(disk)).load("slow")).hardState).toMatchObject({ term: 2 });
  });
});

function appendText(log: SharedLog, group: string, index: number, text: string): Promise<void> {
  const entries = [createEntry(1, "command", bytes(text))];
  return log.append(group, { ...NOTHING, firstIndex: index, entries: Entries.of(entries) });
}

it.each<[string, (log: SharedLog) => unknown]>([
  ["compacted", (log) => log.dropBefore("red", 5)],
  [
    "replaced",
    (log) => log.append("red", { ...NOTHING, firstIndex: 1, entries: Entries.of([sized(1)]) }),
  ],
  ["reset", (log) => log.append("red", { ...NOTHING, resetTo: { index: 9, term: 1 } })],
  ["deleted", (log) => log.delete("red", async () => {})],
])("reclaims the space of a few large entries that are %s", async (_, release) => {
  for (const restarts of [false, true]) {
    const disk = new MemoryFileSystem();
    let log = await open(disk);
    await log.append("blue", { ...NOTHING, firstIndex: 1, entries: Entries.of([sized(20_000)]) });
    const entries = [50_000, 50_000, 50_000, 50_000, 1].map(sized);
    await log.append("red", { ...NOTHING, firstIndex: 1, entries: Entries.of(entries) });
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
