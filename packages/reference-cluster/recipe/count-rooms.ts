// Stream: follows the events of both shards, and keeps a live count for each hotel. A checkpoint
// holds the counts together with the position in each shard, so a crash counts no event twice.
import { join } from "node:path";
import { type KvClient, utf8 } from "quorate/kv";
import { kvSink, kvSource } from "quorate/kv/stream";
import { createPipeline, fileCheckpoints, runPipeline } from "quorate/stream";
import type { BookingEvent } from "./bookings.ts";
import { SHARDS, type Stores } from "./routing.ts";

const CHANGE = { booked: 1, cancelled: -1 };

interface Counter {
  stores: Stores & { stats: KvClient };
  directory: string;
  signal: AbortSignal;
}

/** Runs until `signal` aborts. Resumes from the last checkpoint in `directory`, if there is one. */
export async function countRooms({ stores, directory, signal }: Counter) {
  const checkpoints = fileCheckpoints({ directory: join(directory, "checkpoints") });
  const events = kvSource({
    stores: Object.fromEntries(SHARDS.map((shard) => [shard, stores[shard]])),
    prefix: "event/", // The source needs keys that are never changed or deleted.
    decode: ({ value }): BookingEvent => JSON.parse(utf8(value)),
  });
  const counts = kvSink<{ hotel: string; rooms: number }>({
    store: stores.stats,
    prefix: "counts/", // The sink also stores its progress here, under "counts/checkpoint".
    keyOf: ({ hotel }) => `hotel/${hotel}`,
    checkpoints,
  });

  const pipeline = createPipeline();
  pipeline
    .from(events)
    .keyBy(({ hotel }) => hotel)
    .aggregate(
      { create: () => 0, add: (rooms, { type }) => rooms + CHANGE[type], result: (rooms) => rooms },
      (rooms, hotel) => ({ hotel, rooms }),
    )
    .named("rooms by hotel")
    .to(counts, "counts");
  await runPipeline(pipeline, { checkpoints, checkpointIntervalMs: 500, signal }).done;
}
