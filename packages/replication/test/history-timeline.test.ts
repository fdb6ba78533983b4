import * as fc from "fast-check";
import { expect, test } from "vitest";
import { type HistoryFile, nameOf } from "../src/replicate/archive/history-names.ts";
import { containedIn, cutoffOf, isExpired } from "../src/replicate/archive/retention.ts";
import { Timeline } from "../src/replicate/archive/timeline.ts";
import { FIRST_MARK, formatMark, partsOf, placeOf } from "../src/replicate/entries/position.ts";

interface WrittenFile extends HistoryFile {
  readonly marks: readonly string[];
}

const STORE = "store";
const entries = fc.record({
  afterMs: fc.integer({ min: 1, max: 20 }),
  hasState: fc.boolean(),
  /** Whether each of two nodes ends a file here. */
  cuts: fc.tuple(fc.boolean(), fc.boolean()),
});
const clusters = fc.record({
  entries: fc.array(entries, { minLength: 1 }),
  /** The entries of earlier clusters that this one has lost. */
  lost: fc.nat(6),
  /** A restore from a backup starts an epoch, and a recovery does not. */
  isRestore: fc.boolean(),
});
type Cluster = typeof clusters extends fc.Arbitrary<infer Value> ? Value : never;

/** Returns all files of successive clusters, and the marks that the last one has kept. */
function write(all: readonly Cluster[]) {
  const files: WrittenFile[] = [];
  let kept = [FIRST_MARK];
  let [epoch, timeMs] = [0, 0];
  for (const [number, cluster] of all.entries()) {
    const add = (kind: HistoryFile["kind"], from: string, to: string, distance: number): void => {
      const file = { store: STORE, cluster: String(number), kind, from, to, distance };
      const marks = kept.filter((mark) => mark > from);
      files.push({ ...file, name: nameOf(file), marks });
    };
    kept = kept.slice(0, Math.max(1, kept.length - cluster.lost));
    if (cluster.isRestore) epoch++;
    const written = [kept.at(-1)!, kept.at(-1)!];
    for (const [at, { afterMs, hasState, cuts }] of cluster.entries.entries()) {
      timeMs += afterMs;
      const mark = formatMark({ epoch, timeMs, index: kept.length });
      kept.push(mark);
      if (hasState) add("state", mark, mark, 0);
      for (const [node, isCut] of cuts.entries()) {
        if (!isCut && at < cluster.entries.length - 1) continue;
        add("calls", written[node]!, mark, node);
        written[node] = mark;
      }
    }
  }
  const origin = { store: STORE, cluster: String(all.length - 1) };
  const timelineOf = (some: readonly WrittenFile[]) => new Timeline(some, kept.at(-1)!, origin);
  return { files, marks: kept.slice(1), timelineOf };
}

const lineages = fc.array(clusters, { minLength: 1, maxLength: 4 }).map(write);
const oneCluster = clusters.map((cluster) => write([cluster]));

function marksIn({ links }: Timeline<WrittenFile>): string[] {
  return links.flatMap(({ file, to }) => file.marks.filter((mark) => mark <= to));
}

function canCompute(timeline: Timeline, mark: string): boolean {
  const base = timeline.stateAt(placeOf(mark));
  return base !== undefined && timeline.covers(base.to, mark);
}

test("a timeline has each record and state that was kept, and none that was lost", async () => {
  await fc.assert(
    fc.property(lineages, ({ files, marks, timelineOf }) => {
      const foreign = files.map((file) => ({ ...file, store: "another", marks: [] }));
      const timeline = timelineOf([...foreign, ...files]);
      expect([timeline.start, marksIn(timeline)]).toEqual([FIRST_MARK, marks]);
      expect(timeline.states).toEqual(
        files.filter(({ kind, to }) => kind === "state" && marks.includes(to)),
      );
    }),
  );
});

test("with any files missing, a timeline has the remaining records and knows its holes", async () => {
  await fc.assert(
    fc.property(oneCluster, fc.array(fc.boolean(), { minLength: 7 }), (history, keeps) => {
      const { marks, timelineOf } = history;
      const files = history.files.filter((_, at) => keeps[at % keeps.length]);
      const isStored = (mark: string): boolean => files.some((file) => file.marks.includes(mark));
      const timeline = timelineOf(files);
      const start = marks.findLast((mark) => !isStored(mark)) ?? FIRST_MARK;
      expect([timeline.start, marksIn(timeline)]).toEqual([start, marks.filter(isStored)]);
      expect(timeline.reachesHead).toBe(
        files.some(({ kind, to }) => kind === "state" && to >= start),
      );
      for (const [at, from] of marks.entries()) {
        const next = marks.slice(at + 1, at + 4);
        expect(timeline.covers(from, next.at(-1) ?? from)).toBe(next.every(isStored));
      }
    }),
  );
});

test("expiry keeps the window whole, and removes all that precedes its state or twice the window", async () => {
  const windowsMs = fc.integer({ min: 1, max: 80 });
  await fc.assert(
    fc.property(lineages, windowsMs, fc.nat(40), ({ files, marks, timelineOf }, keepMs, idleMs) => {
      const nowMs = partsOf(marks.at(-1)!).timeMs + idleMs;
      const ageOf = (mark: string): number => nowMs - partsOf(mark).timeMs;
      const before = timelineOf(files);
      const cutoff = cutoffOf(before, nowMs, keepMs);
      const after = timelineOf(files.filter((file) => !isExpired(file, cutoff)));
      const base = before.states.findLast(({ to }) => ageOf(to) >= keepMs)?.to;
      for (const { file, to } of before.links) {
        const isOld = to <= (base ?? "") || ageOf(to) >= 2 * keepMs;
        if (to === file.to) expect(isExpired(file, cutoff)).toBe(isOld);
      }
      if (base === undefined || ageOf(base) >= 2 * keepMs) return;
      expect(after.states[0]?.to).toBe(base);
      expect(marks.filter((mark) => mark >= base && !canCompute(after, mark))).toEqual([]);
    }),
  );
});

test("removing the files that others contain loses no record and no state", async () => {
  await fc.assert(
    fc.property(lineages, ({ files, marks, timelineOf }) => {
      const contained = containedIn(files);
      const rest = files.filter((file) => !contained.includes(file));
      const timeline = timelineOf(rest);
      expect([marksIn(timeline), timeline.states]).toEqual([marks, timelineOf(files).states]);
      expect(containedIn(rest)).toEqual([]);
    }),
  );
});
