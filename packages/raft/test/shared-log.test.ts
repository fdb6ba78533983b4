import { setImmediate } from "node:timers/promises";
import { integerBetween, pick, type Random, seededRandom } from "@quorate/runtime";
import { MemoryFileSystem } from "@quorate/runtime/testing";
import { createEntry, type Entry } from "@quorate/replication/driver";
import { bytes, textOf } from "@quorate/test-kit/explorer";
import { describe, expect, it } from "vitest";
import { SharedLog } from "../src/host/shared-log.ts";

const GROUPS = ["red", "blue", "green"];
const NOTHING = { resetTo: undefined, firstIndex: 0, entries: [] };

/** A reference model of one group's log. */
class PlainLog {
  firstIndex = 1;
  entries: Entry[] = [];
  term = 0;
  hardState: number | undefined;

  get lastIndex(): number {
    return this.firstIndex + this.entries.length - 1;
  }
}

function open(disk: MemoryFileSystem): Promise<SharedLog> {
  const options = { directory: "/log", segmentBytes: 4_096, slackRecords: 10 };
  return SharedLog.open(options, { fileSystem: disk, random: seededRandom("log") });
}

/** Applies a random operation to a group's log and to its model. */
function change(log: SharedLog, group: string, plain: PlainLog, random: Random): Promise<unknown> {
  const { firstIndex, lastIndex } = plain;
  switch (
    pick(random, ["append", "append", "append", "append", "append", "term", "drop", "reset"])
  ) {
    case "append": {
      const back = random.next() < 0.2 ? 9 : 0;
      const at = integerBetween(random, Math.max(firstIndex, lastIndex + 1 - back), lastIndex + 1);
      plain.term++;
      const entries = Array.from({ length: integerBetween(random, 1, 4) }, (_, next) =>
        createEntry(plain.term, "command", bytes(`${group} ${at + next} ${plain.term}`)),
      );
      plain.entries = [...plain.entries.slice(0, at - firstIndex), ...entries];
      return log.append(group, { resetTo: undefined, firstIndex: at, entries });
    }
    case "reset": {
      const index = lastIndex + integerBetween(random, 0, 9);
      Object.assign(plain, { firstIndex: index + 1, entries: [] });
      return log.append(group, { ...NOTHING, resetTo: { index, term: plain.term } });
    }
    case "drop": {
      if (plain.entries.length === 0) return Promise.resolve();
      const index = integerBetween(random, firstIndex, lastIndex);
      plain.entries = plain.entries.slice(index - firstIndex);
      plain.firstIndex = index;
      return Promise.resolve(log.dropBefore(group, index));
    }
    default:
      plain.hardState = ++plain.term;
      return log.append(group, NOTHING, hardState(plain.term));
  }
}

function hardState(term: number): Parameters<SharedLog["append"]>[2] {
  return { nodeId: "n1", voters: ["n1"], term, votedFor: undefined };
}

const shown = (entries: readonly Entry[]): string[] => entries.map(textOf);

describe("a shared log", () => {
  it.each(Array.from({ length: 20 }, (_, at) => at + 1))(
    "keeps each group's live records through cleaning, deletions and crashes (seed %i)",
    async (seed) => {
      const random = seededRandom(seed);
      const disk = new MemoryFileSystem();
      const plain = new Map(GROUPS.map((group) => [group, new PlainLog()]));
      for (let life = 0; life < 20; life++) {
        const log = await open(disk);
        for (const [group, { firstIndex, entries, hardState: term }] of plain) {
          const found = await log.load(group);
          expect(found.hardState?.term).toBe(term);
          const needed = found.entries.slice(Math.max(0, firstIndex - found.firstIndex));
          expect(shown(needed)).toEqual(shown(entries));
          const again = await log.load(group);
          expect(shown(again.entries)).toEqual(shown(found.entries));
        }
        const changes: Promise<unknown>[] = [];
        for (let step = 0; step < 30; step++) {
          const group = pick(random, GROUPS);
          const done = change(log, group, plain.get(group)!, random);
          changes.push(done);
          if (random.next() < 0.3) await done;
        }
        await Promise.all(changes);
        for (const [group, { firstIndex, lastIndex, entries }] of plain) {
          expect(shown(await log.read(group, firstIndex, lastIndex))).toEqual(shown(entries));
        }
        if (random.next() < 0.3) {
          const group = pick(random, GROUPS);
          await log.delete(group, async () => {});
          plain.set(group, new PlainLog());
        }
        await log.close();
        disk.crash(random);
      }
    },
  );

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
