// MapReduce: the bookings are sharded by hotel, so no shard knows all those of a guest. This job
// regroups them by guest, and sorts on disk if they do not fit in memory.
import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { scan, utf8, withPrefix } from "quorate/kv";
import { defineJob, jsonLines, runJob, textFiles, uint, utf8 as text } from "quorate/mapreduce";
import { SHARDS, type Stores } from "./routing.ts";

const MIN_PAUSE_MS = 5_000;
/** A job reads every booking, so the pause after it is this many times its duration. */
const PAUSE_FACTOR = 10;

interface Reporter {
  stores: Stores;
  directory: string;
}

const bookingsByGuest = (file: string) =>
  defineJob({
    name: "bookings by guest",
    input: jsonLines(file),
    key: text,
    value: uint,
    map: (booking, pairs) => pairs.emit(booking.field("guest"), 1),
    reduce: (guest, counts, write) => {
      let total = 0;
      for (const count of counts) total += count;
      write(`${guest} ${total}`);
    },
    output: textFiles(),
  });

async function* bookingLines(stores: Stores) {
  for (const shard of SHARDS) {
    const bookings = scan(stores[shard], withPrefix("booking/"), { revision: "latest" });
    for await (const { value } of bookings) yield `${utf8(value)}\n`;
  }
}

/** Exports the bookings of all shards to `directory`, and replaces the "report" in it. */
export async function reportGuests({ stores, directory }: Reporter) {
  const file = join(directory, "bookings.jsonl");
  await mkdir(directory, { recursive: true });
  await writeFile(file, bookingLines(stores));
  const output = join(directory, "report");
  return runJob(bookingsByGuest(file), { output, partitions: 1, overwrite: true });
}

/** Renews the report until `signal` aborts. A job that fails leaves the previous report. */
export async function reportRepeatedly(reporter: Reporter, signal: AbortSignal) {
  while (!signal.aborted) {
    const startMs = performance.now();
    await reportGuests(reporter).catch((error) => console.error("no report:", String(error)));
    const pauseMs = Math.max(MIN_PAUSE_MS, PAUSE_FACTOR * (performance.now() - startMs));
    await sleep(pauseMs, undefined, { signal }).catch(() => {}); // Rejects on abort.
  }
}
