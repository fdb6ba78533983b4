import { mkdtemp, rm } from "node:fs/promises";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished } from "vitest";
import type { Key } from "../src/core/state/key-groups.ts";
import { KeyedRows } from "../src/core/state/keyed-rows.ts";
import type { PagedRows } from "../src/core/state/row-store.ts";
import type { OpenState, StateBackend } from "../src/core/state/state-backend.ts";
import { runForTest, type TestRunOptions } from "../src/index.ts";
import type { Pipeline } from "../src/index.ts";
import { lmdbState } from "../src/lmdb.ts";
import { v8Codec } from "../src/checkpoint/v8-codec.ts";

/** Lets a suite run with state in memory, and again with most of it on disk. */
export interface Backend {
  readonly name: string;
  readonly runForTest: (pipeline: Pipeline, options?: TestRunOptions) => Promise<unknown>;
  /** Creates the rows of a standalone operator. */
  readonly keyedRows: <K extends Key>(keyGroups?: number) => KeyedRows<K>;
  /** The number of property runs. It is lower on disk, where each run is slower. */
  readonly runs: (inMemory?: number) => { readonly numRuns: number };
  /** Calls `use` with the run's `state` option, and deletes the files afterwards. */
  readonly withState: <R>(use: (state: { state?: StateBackend }) => Promise<R>) => Promise<R>;
}

const memory: Backend = {
  name: "in memory",
  runForTest,
  keyedRows: () => new KeyedRows(),
  runs: (numRuns = 100) => ({ numRuns }),
  withState: (use) => use({}),
};

/** Small enough that rows are constantly evicted and reloaded. */
const MAX_ROWS = 3;

const lmdb: Backend = {
  name: "on LMDB",
  runForTest: (pipeline, options = {}) =>
    lmdb.withState((state) => runForTest(pipeline, { ...options, ...state })),
  keyedRows<K extends Key>(keyGroups = 128): KeyedRows<K> {
    const directory = mkdtempSync(join(tmpdir(), "quorate-state-"));
    const backend = bounded(lmdbState({ directory, maxRowsInMemory: MAX_ROWS }), MAX_ROWS);
    const open = backend.open({ subtask: 0, subtasks: 1, keyGroups, codec: v8Codec });
    if (opened.length === 0) onTestFinished(closeAll);
    opened.push({ open, directory });
    if (opened.length > MAX_OPENED) void closeOldest();
    return new KeyedRows(open.rowsOf<K>("rows"));
  },
  runs: (inMemory = 100) => ({ numRuns: Math.ceil(inMemory / 6) }),
  async withState(use) {
    const directory = await mkdtemp(join(tmpdir(), "quorate-state-"));
    try {
      return await use({
        state: bounded(lmdbState({ directory, maxRowsInMemory: MAX_ROWS }), MAX_ROWS),
      });
    } finally {
      await rm(directory, { recursive: true, force: true });
    }
  },
};

export const backends: readonly Backend[] = [memory, lmdb];

/** Maximum number of open files. A property test creates many. */
const MAX_OPENED = 20;
const opened: { readonly open: OpenState; readonly directory: string }[] = [];

async function closeAll(): Promise<void> {
  while (opened.length > 0) await closeOldest();
}

async function closeOldest(): Promise<void> {
  const { open, directory } = opened.shift() as (typeof opened)[number];
  await open.close();
  rmSync(directory, { recursive: true, force: true });
}

/** Wraps a backend to assert the limit on rows in memory after each call. */
export function bounded(backend: StateBackend, maxRows: number): StateBackend {
  return {
    ...backend,
    open(place) {
      const open = backend.open(place);
      return {
        rowsOf: <K extends Key>(operator: string) => boundedRows(open.rowsOf<K>(operator), maxRows),
        opened: () => open.opened(),
        close: () => open.close(),
      };
    },
  };
}

function boundedRows<K>(rows: PagedRows<K>, maxRows: number): PagedRows<K> {
  const checked = <R>(result: R): R => {
    expect(rows.inMemory).toBeLessThanOrEqual(maxRows);
    return result;
  };
  return {
    get size() {
      return rows.size;
    },
    get inMemory() {
      return rows.inMemory;
    },
    attach: (of) => rows.attach(of),
    get: (key) => checked(rows.get(key)),
    set: (key, row) => checked(rows.set(key, row)),
    delete: (key) => checked(rows.delete(key)),
    values: () => rows.values(),
    freeze: (pieceRows) => checked(rows.freeze(pieceRows)),
    kept: () => rows.kept(),
    restore: (layers, timers) => checked(rows.restore(layers, timers)),
  };
}
