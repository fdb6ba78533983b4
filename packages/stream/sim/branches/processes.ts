import { pick } from "@quorate/runtime";
import { type ListState, type MapState, outputTag } from "../../src/index.ts";
import type { SimulatedEvent } from "../simulated-events.ts";
import type { Line } from "../transactional-log.ts";
import {
  type Expected,
  type Branch,
  type BranchKind,
  groupedBy,
  sameBag,
  sameSequences,
} from "./branch.ts";
import { generateInput, MAX_COPIES } from "./input.ts";

/** A timer at this time fires only at the end of the input. */
const AT_END_MS = 1e12;

/** Windows built from map state and timers. Some records also go to a side output. */
export const buckets: BranchKind = (branch, data, random) => {
  if (data.isLate) return undefined;
  const input = generateInput(data, random);
  const sizeMs = pick(random, [10, 30]);
  const side = outputTag<string>("side");
  const lastOf = (atMs: number): number => (Math.floor(atMs / sizeMs) + 1) * sizeMs - 1;
  const isSide = ({ value }: SimulatedEvent): boolean => value % 3 === 0;
  const answers: Expected[] = input.events
    .filter(isSide)
    .map(({ id }) => ({ key: "side", text: id }));
  for (const [key, events] of groupedBy(input.events, (one) => `${one.key} ${lastOf(one.atMs)}`)) {
    const ids = events.map(({ id }) => id).toSorted();
    answers.push({ key, text: `${ids.join()} ${ids.length}` });
  }
  return {
    name: `${branch}: buckets in map state`,
    clearsState: [branch],
    maxPerEvent: MAX_COPIES,
    build(sources, site) {
      const results = input
        .build(sources)
        .keyBy(({ key }) => key)
        .process<Line>((context) => {
          const byBucket = context.state.map<number, string[]>("by bucket");
          const counts = context.state.map<number, number>("counts");
          return {
            onRecord(event, atMs) {
              const bucket = lastOf(atMs);
              byBucket.set(bucket, [...(byBucket.get(bucket) ?? []), event.id]);
              counts.set(bucket, (counts.get(bucket) ?? 0) + 1);
              context.setTimer("event", bucket);
              if (isSide(event)) context.sideOutput(side, event.id);
            },
            onTimer(timeMs) {
              site.firedTimer();
              const ids = (byBucket.get(timeMs) ?? []).toSorted().join();
              const key = `${context.key} ${timeMs}`;
              context.emit({ branch, key, text: `${ids} ${counts.get(timeMs)}` });
              byBucket.delete(timeMs);
              counts.delete(timeMs);
            },
          };
        })
        .named(branch);
      const others = results.sideOutput(side).map((id) => ({ branch, key: "side", text: id }));
      return results.union(others);
    },
    check: (lines) => sameBag(lines, answers),
  };
};

/** Timers of keys that share a subtask. Equal times must fire in the order they were set. */
export const timersInOrder: BranchKind = (branch, data, random) => {
  if (data.isLate) return undefined;
  const input = generateInput(data, random);
  const everyMs = pick(random, [20, 50, 200]);
  const timeOf = (atMs: number): number => (Math.floor(atMs / everyMs) + 1) * everyMs;
  const answers: Expected[] = [];
  for (const [split, events] of groupedBy(input.events, (one) => one.split)) {
    const set = new Map<string, number>();
    for (const { bundled, atMs } of events) {
      const name = `${bundled} at ${timeOf(atMs)}`;
      if (!set.has(name)) set.set(name, timeOf(atMs));
    }
    // The sort is stable, so timers with the same time stay in order.
    const inOrder = [...set].toSorted(([, one], [, other]) => one - other);
    inOrder.forEach(([name], at) => answers.push({ key: split, text: `${at + 1}. ${name}` }));
  }
  return {
    name: `${branch}: timers in order`,
    clearsState: [],
    maxPerEvent: MAX_COPIES,
    build: (sources, site) =>
      input
        .build(sources)
        .keyBy(({ bundled }) => bundled)
        .process<Expected>((context) => {
          const split = context.state.value<string>("split");
          return {
            onRecord(event, atMs) {
              split.set(event.split);
              context.setTimer("event", timeOf(atMs));
            },
            onTimer(timeMs) {
              site.firedTimer();
              context.emit({ key: split.get() ?? "", text: `${context.key} at ${timeMs}` });
            },
          };
        })
        .keyBy(({ key }) => key)
        .process<Line>((context) => {
          const count = context.state.value<number>("count");
          return {
            onRecord({ key, text }) {
              count.set((count.get() ?? 0) + 1);
              context.emit({ branch, key, text: `${count.get()}. ${text}` });
            },
          };
        }),
    check: (lines) => sameSequences(lines, answers),
  };
};

/** Buffers records until a processing-time timer fires. Each must be emitted exactly once. */
export const flushedByClock: BranchKind = (branch, data, random) => {
  const input = generateInput(data, random);
  const everyMs = pick(random, [5, 50]);
  const answers = input.events.map(({ own, id }) => ({ key: own, text: id }));
  return {
    name: `${branch}: flushed by processing time`,
    clearsState: [],
    maxPerEvent: Infinity,
    build: (sources, site) =>
      input
        .build(sources)
        .keyBy(({ own }) => own)
        .process<Line>((context) => {
          const waiting = context.state.list<string>("waiting");
          return {
            onRecord({ id }) {
              waiting.add(id);
              context.setTimer("processing", context.processingTimeMs + everyMs);
              context.setTimer("event", AT_END_MS);
            },
            onTimer() {
              site.firedTimer();
              for (const id of waiting.get()) context.emit({ branch, key: context.key, text: id });
              waiting.clear();
            },
          };
        }),
    check: (lines) => sameSequences(lines, answers),
  };
};

/** Checks that no record of any source is behind the watermark after an exchange. */
export function onTime(branch: string): Branch {
  return {
    name: `${branch}: records that are on time`,
    clearsState: [],
    maxPerEvent: 0,
    build: (sources, site) =>
      sources
        .map((source) =>
          source
            .keyBy(({ key }) => key)
            .process<Line>((context) => ({
              onRecord({ id }, atMs) {
                if (atMs < context.watermarkMs) site.fail(new Error(`${branch}: ${id} is late`));
              },
            })),
        )
        .reduce((all, one) => all.union(one)),
    check: (lines) => sameSequences(lines, []),
  };
}

interface Counter {
  count: number;
}

/** Emits a list and a map after each record, which adds, removes or modifies some entries. */
export const modifiedInPlace: BranchKind = (branch, data, random) => {
  const input = generateInput(data, random);
  const answers = [...groupedBy(input.events, ({ split }) => split)].flatMap(([key, events]) => {
    let items: Counter[] = [];
    const entries = new Map<number, Counter>();
    const list = {
      get: () => items,
      add: (item: Counter) => items.push(item),
      set: (all: readonly Counter[]) => (items = [...all]),
    };
    const map = {
      get: (at: number) => entries.get(at),
      set: (at: number, counter: Counter) => entries.set(at, counter),
      delete: (at: number) => entries.delete(at),
      entries: () => entries,
    };
    return events.map(({ value }) => ({ key, text: modify(list, map, value) }));
  });
  return {
    name: `${branch}: entries that are modified in place`,
    clearsState: [],
    maxPerEvent: MAX_COPIES,
    build: (sources) =>
      input
        .build(sources)
        .keyBy(({ split }) => split)
        .process<Line>((context) => {
          const list = context.state.list<Counter>("list");
          const map = context.state.map<number, Counter>("map");
          return {
            onRecord: ({ split, value }) =>
              context.emit({ branch, key: split, text: modify(list, map, value) }),
          };
        }),
    check: (lines) => sameSequences(lines, answers),
  };
};

type Counters = Omit<MapState<number, Counter>, "clear">;

/** Only some values read a whole collection, which would hide the changes that others miss. */
function modify(list: Omit<ListState<Counter>, "clear">, map: Counters, value: number): string {
  list.add({ count: value });
  const counter = map.get(value % 5);
  if (!counter) map.set(value % 5, { count: 0 });
  else if (value === 5) map.delete(0);
  else counter.count++;
  if (value === 7) list.set(list.get().toSpliced(1, 2, { count: -1 }));
  if (value < 8) return "-";
  (list.get()[0] as Counter).count++;
  return JSON.stringify([list.get(), [...map.entries()]]);
}

/** Bookkeeping that is stored next to an expiring state. */
interface Remembered {
  /** The parallelism at the last write. */
  readonly subtasks: number;
  readonly untilMs: number;
  /** No restore may move the watermark below this. */
  readonly reachedMs: number;
}

/**
 * State with a time to live, which must exist until it expires and never afterwards.
 *
 * The expiry time is tracked in a second state with a timer, because rescaling can move the
 * watermark back to that of the slowest subtask. With one subtask, the restored watermark
 * must be unchanged.
 */
export const expiringState: BranchKind = (branch, data, random) => {
  const input = generateInput(data, random);
  const ttlMs = pick(random, [5, 40, 200]);
  const answers = input.events.map(({ own, id }) => ({ key: own, text: id }));
  const before = new Map<string, string>();
  for (const events of groupedBy(input.events, ({ own }) => own).values()) {
    events.slice(1).forEach(({ id }, at) => before.set(id, (events[at] as SimulatedEvent).id));
  }
  return {
    name: `${branch}: state that expires after ${ttlMs} ms`,
    clearsState: [branch],
    maxPerEvent: MAX_COPIES,
    build: (sources, site) =>
      input
        .build(sources)
        .keyBy(({ own }) => own)
        .process<Line>((context) => {
          const last = context.state.value<string>("last", { ttlMs, domain: "event" });
          const remembered = context.state.value<Remembered>("remembered");
          const forget = (): void => {
            const { untilMs = Infinity, reachedMs = -Infinity, subtasks } = remembered.get() ?? {};
            if (subtasks && subtasks !== site.subtasks)
              site.cover("expiring state read after rescaling");
            if (context.watermarkMs < reachedMs) {
              site.fail(new Error(`${branch}: the watermark went back from ${reachedMs}`));
            }
            if (untilMs <= context.watermarkMs) remembered.clear();
          };
          return {
            onRecord({ own, id }, atMs) {
              forget();
              const { untilMs = -Infinity } = remembered.get() ?? {};
              const expected = untilMs === -Infinity ? undefined : before.get(id);
              const found = last.get();
              if (found !== expected) {
                site.fail(new Error(`${branch}: before ${id} there is ${found}, not ${expected}`));
              }
              last.set(id);
              // A later write with an earlier timestamp does not shorten the time to live.
              const expiresAtMs = Math.max(untilMs, atMs + ttlMs);
              const reachedMs = site.subtasks === 1 ? context.watermarkMs : -Infinity;
              remembered.set({ untilMs: expiresAtMs, reachedMs, subtasks: site.subtasks });
              context.setTimer("event", expiresAtMs);
              context.emit({ branch, key: own, text: id });
            },
            onTimer: forget,
          };
        })
        .named(branch),
    check: (lines) => sameSequences(lines, answers),
  };
};
