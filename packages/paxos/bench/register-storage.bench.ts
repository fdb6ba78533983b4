import { mkdtemp, rm } from "node:fs/promises";
import { join } from "node:path";
import { type BenchOptions, defineBench, measured, type Row } from "@quorate/bench";
import { open as openLmdb } from "lmdb";
import { Write } from "../src/core/persistence.ts";
import { LogRegisterStorage } from "../src/register/index.ts";
import type { RegisterRecord } from "../src/register/core/register-record.ts";

const BATCH = 1_000;
const VALUE = new Uint8Array(256).fill(120);
const NODE = "n1";
const LMDB = "lmdb 3.5";

interface Size {
  readonly keys: number;
  /** Number of batches that are timed. */
  readonly batches: number;
}

/** Measures the register's storage: overwrites of random keys, with a sync after each batch. */
export default defineBench(async (options) => [await upserts(options)]);

/** Compares the register's own log with LMDB. */
function upserts(options: BenchOptions): Promise<Row | undefined> {
  const size = options.quick ? { keys: 1_000, batches: 2 } : { keys: 100_000, batches: 60 };
  const keys = size.keys.toLocaleString("en-US");
  return measured(options, {
    case: `register: durable upserts of 256 bytes, ${keys} keys, 1,000 a batch`,
    unit: "upserts/s",
    ours: () => inDirectory(options, (directory) => byLog(directory, size)),
    peers: { [LMDB]: () => inDirectory(options, (directory) => byLmdb(directory, size)) },
    goal: ({ ours, peers }) => ({ goal: 2 * peers[LMDB], met: ours >= 2 * peers[LMDB] }),
  });
}

async function byLog(directory: string, size: Size): Promise<number> {
  const storage = new LogRegisterStorage({
    directory,
    nodeId: NODE,
    bootstrap: true,
    members: [NODE],
  });
  await storage.load();
  let sequence = 0;
  const write = async (keys: readonly string[]): Promise<void> => {
    await storage.persist(new Write(++sequence, keys.map(recordOf)));
  };
  try {
    return await perSecond(size, write);
  } finally {
    await storage.close();
  }
}

async function byLmdb(path: string, size: Size): Promise<number> {
  const store = openLmdb<Uint8Array, string>({ path, encoding: "binary", overlappingSync: false });
  try {
    return await perSecond(size, (keys) =>
      store.transaction(() => {
        for (const key of keys) void store.put(key, VALUE);
      }),
    );
  } finally {
    await store.close();
  }
}

/** Writes every key once first, so that the timed writes are overwrites. */
async function perSecond(
  size: Size,
  write: (keys: readonly string[]) => Promise<unknown>,
): Promise<number> {
  for (let from = 0; from < size.keys; from += BATCH) {
    await write(Array.from({ length: BATCH }, (_, at) => `order/${from + at}`));
  }
  const startedMs = performance.now();
  for (let batch = 0; batch < size.batches; batch++) {
    await write(
      Array.from({ length: BATCH }, () => `order/${Math.floor(Math.random() * size.keys)}`),
    );
  }
  return (1_000 * size.batches * BATCH) / (performance.now() - startedMs);
}

function recordOf(key: string): RegisterRecord {
  const ballot = { round: 1, node: NODE, incarnation: 1 };
  const cell = { value: VALUE, marks: [{ incarnation: 1, sequence: 1 }], forgotten: 0 };
  return { kind: "key", key, state: { promised: ballot, accepted: { ballot, value: cell } } };
}

async function inDirectory(
  { dataDirectory }: BenchOptions,
  run: (directory: string) => Promise<number>,
): Promise<{ value: number }> {
  const directory = await mkdtemp(join(dataDirectory, "register-"));
  try {
    return { value: await run(directory) };
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
}
