import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import type { StateCodec } from "../../../src/core/state/layer.ts";
import { lmdbState } from "../../../src/lmdb.ts";
import { v8Codec } from "../../../src/checkpoint/v8-codec.ts";
import { push } from "../state/busy-keys.ts";
import { joinJob } from "./row-join-job.ts";

const KEYS = 5;

/** Counts the work of 20 inserts, updates and deletions each, including their checkpoint. */
async function costAt(size: number, side: string, isOnDisk: boolean) {
  const cost = { fieldReads: 0, codecCalls: 0, bytes: 0 };
  const counted = (bytes: Uint8Array): Uint8Array => {
    cost.codecCalls++;
    cost.bytes += bytes.length;
    return bytes;
  };
  const codec: StateCodec = {
    encode: (value) => counted(v8Codec.encode(value)),
    decode: (bytes) => v8Codec.decode(counted(bytes)),
  };
  const field = { enumerable: true, get: () => Math.sign(++cost.fieldReads) };
  const observed = (row: object) => Object.defineProperty(row, "value", field);
  // Key 0 has 60% of the rows.
  const rowOf = (id: number) => observed({ id, key: id % 2 === 0 ? 0 : id % KEYS });
  const directory = mkdtempSync(join(tmpdir(), "quorate-join-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const options = {
    codec,
    state: isOnDisk ? lmdbState({ directory, maxRowsInMemory: 250 }) : undefined,
  };
  const resultOf = () => observed({ text: "the result of a pair of rows" });

  let job = joinJob(resultOf, options);
  const partners = Array.from({ length: KEYS }, (_, id) => ({ id, key: id }));
  push(job, partners, side === "left" ? "right" : "left");
  push(
    job,
    Array.from({ length: size }, (_, id) => rowOf(id)),
    side,
  );
  const restored = [job.checkpoint(1)];
  if (isOnDisk) {
    // The restart empties the cache.
    await job.close();
    job = joinJob(resultOf, { ...options, restored });
    await job.restored();
  }

  Object.assign(cost, { fieldReads: 0, codecCalls: 0, bytes: 0 });
  for (let at = 0; at < 20; at++) {
    const id = (at * size) / 20 + at;
    expect(push(job, [rowOf(size + at), rowOf(id), { id: id + 1 }], side)).toHaveLength(3);
  }
  job.checkpoint(2);
  await job.close();
  return cost;
}

it.each([
  { size: 100_000, side: "left", store: "memory" },
  { size: 10_000, side: "right", store: "memory" },
  { size: 10_000, side: "left", store: "LMDB" },
  { size: 10_000, side: "right", store: "LMDB" },
])(
  "a change of a table join costs the same with $size $side rows in $store as with 1,000",
  async ({ size, side, store }) => {
    const small = await costAt(1_000, side, store === "LMDB");
    const large = await costAt(size, side, store === "LMDB");
    expect(large.fieldReads).toBeLessThan(1.2 * small.fieldReads);
    expect(large.codecCalls).toBeLessThan(1.2 * small.codecCalls);
    expect(large.bytes).toBeLessThan(1.2 * small.bytes);
  },
);
