import { integerBetween, pick, type Random, seededRandom } from "@quorate/runtime";
import { MemoryFileSystem } from "@quorate/runtime/testing";
import { createEntry, Entries, type Entry } from "@quorate/replication/internal";
import { bytes, textOf } from "@quorate/test-kit/explorer";
import { describe, expect, it } from "vitest";
import { SharedLog } from "../src/host/shared-log.ts";
import { hardState, NOTHING, open } from "./shared-log-group.ts";

const GROUPS = ["red", "blue", "green"];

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
      return log.append(group, {
        resetTo: undefined,
        firstIndex: at,
        entries: Entries.of(entries),
      });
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

const shown = (entries: readonly Entry[]): string[] => entries.map(textOf);

describe("a shared log", () => {
  it.each(Array.from({ length: 20 }, (_, at) => at + 1))(
    "keeps each group's live records through cleaning, deletions and crashes (seed %i)",
    async (seed) => {
      const random = seededRandom(seed);
      const disk = new MemoryFileSystem();
      const plain = new Map(GROUPS.map((group) => [group, new PlainLog()]));
      for (let run = 0; run < 20; run++) {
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
});
