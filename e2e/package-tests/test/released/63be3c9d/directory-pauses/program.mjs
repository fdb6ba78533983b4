// The pipeline that the writer stops and the test resumes.
import { mkdirSync, utimesSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { boundedDisorder, createPipeline, fileCheckpoints, runPipeline, tumbling } from "@quorate/stream";
import { filesSource, jsonLines } from "@quorate/stream/files";

export const dateOf = (day) => new Date(Date.UTC(2025, 5, day));

/** Writes a file that arrived on `day`, with one record of `recordDay`. */
export function deliver(directory, day, recordDay = day) {
  const file = join(directory, `${day}.jsonl`);
  mkdirSync(directory, { recursive: true });
  writeFileSync(file, `${JSON.stringify({ atMs: dateOf(recordDay).getTime() })}\n`);
  for (const path of [file, directory]) utimesSync(path, dateOf(day), dateOf(day));
}

/** Counts the records of each day in two directories. Only `rare` has the default wait. */
export function countDays(root, write = () => {}) {
  const pipeline = createPipeline();
  const follow = (name, options) =>
    pipeline
      .from(filesSource({ directory: join(root, name), format: jsonLines(), follow: true, pollMs: 5 }), {
        watermarks: boundedDisorder(({ atMs }) => atMs, 0, options),
      })
      .named(name);
  follow("rare")
    .union(follow("steady", { idleAfterMs: Infinity }))
    .keyBy(() => "all")
    .window(tumbling(86_400_000))
    .aggregate(
      { create: () => 0, add: (count) => count + 1, result: (count) => count },
      (count, { startMs }) => ({ day: new Date(startMs).getUTCDate(), count }),
    )
    .named("days")
    .to({ recover() {}, open: () => ({ write, prepare() {}, commit() {} }) }, "out");
  return runPipeline(pipeline, { checkpoints: fileCheckpoints({ directory: join(root, "checkpoints") }) });
}
