import type { Clock } from "@quorate/runtime";
import type { Database, RootDatabase } from "lmdb";
import { ChangeLog } from "../../src/history/change-log.ts";
import { BTree } from "../../src/history/sorted-btree.ts";

/** The rows that an operation read: in total, and at most without yielding. */
export interface Cost {
  total: number;
  step: number;
}

let cost: Cost = { total: 0, step: 0 };
let rowsInStep = 0;

export async function measure(operation: () => Promise<unknown>): Promise<Cost> {
  cost = { total: 0, step: 0 };
  rowsInStep = 0;
  await operation();
  return { ...cost };
}

/** Returns a clock whose timers each start a new step. Awaiting a promise does not. */
export function steppingClock(clock: Clock): Clock {
  return {
    now: () => clock.now(),
    wallTime: () => clock.wallTime(),
    setTimer: (delayMs, fire) =>
      clock.setTimer(delayMs, () => {
        rowsInStep = 0;
        fire();
      }),
  };
}

/** Counts the rows that are read from an LMDB file, including those that the engine discards. */
export function meterLmdb(root: RootDatabase): RootDatabase {
  after(root, "openDB", (table: Database) => {
    after(table, "getBinary", countOne);
    after(table, "getKeysCount", (keys: number) => {
      // LMDB counts in native code, which is too fast to make a step long.
      cost.total += keys;
      return keys;
    });
    after(table, "getRange", (rows, options) => (options.onlyCount ? rows : counted(rows)));
    return table;
  });
  return root;
}

/** Counts the rows that the memory engine reads, until the returned function is called. */
export function meterMemory(): () => void {
  const trees = BTree.prototype;
  const forRange = Reflect.get(trees, "forRange");
  trees.forRange = function (low, high, includesHigh, visit) {
    return forRange.call(this, low, high, includesHigh, (...row) => countOne(visit(...row)));
  };
  const undo = [
    () => void (trees.forRange = forRange),
    after(trees, "get", countOne),
    after(trees, "entries", counted),
    after(trees, "entriesReversed", counted),
    after(ChangeLog.prototype, "dropFirst", countOne),
    after(ChangeLog.prototype, "since", (rows) => rows.map(countOne)),
    after(ChangeLog.prototype, "view", (view) => (from: number) => counted(view(from))),
  ];
  return () => undo.forEach((each) => each());
}

function countOne<T>(row: T): T {
  cost.total++;
  cost.step = Math.max(cost.step, ++rowsInStep);
  return row;
}

function* counted<T>(rows: Iterable<T>): Generator<T> {
  for (const row of rows) yield countOne(row);
}

/** Passes a method's results through `map`. A spy would also retain every call. */
function after(owner: any, name: string, map: (...values: any[]) => unknown): () => void {
  const original = owner[name];
  owner[name] = function (...args: unknown[]) {
    return map(original.apply(this, args), ...args);
  };
  return () => void (owner[name] = original);
}
