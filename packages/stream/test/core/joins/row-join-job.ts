import type { Key } from "../../../src/core/state/key-groups.ts";
import { createPipeline, fromArray, MemorySink } from "../../../src/index.ts";
import { Job, type JobOptions } from "../../../src/job/job.ts";
import { v8Codec } from "../../../src/checkpoint/v8-codec.ts";

export interface TableRow {
  readonly id: Key;
  readonly key: Key;
  value: number;
}

/** Joins the sources `left` and `right` by row ID into the sink `out`. */
export function joinJob(
  join: (left: TableRow, right: TableRow) => unknown,
  options: Partial<JobOptions> = {},
  migrate?: (results: Map<Key, unknown>) => unknown,
): Job {
  const pipeline = createPipeline();
  const side = (name: string) =>
    pipeline
      .from(fromArray<TableRow>([]))
      .named(name)
      .keyBy(({ key }) => key);
  const rows = { idOf: ({ id }: TableRow) => id };
  const joined = side("left").tableJoin(side("right"), join, { left: rows, right: rows });
  (migrate ? joined.migrateState("results", { version: 2, migrate }) : joined).to(
    new MemorySink(),
    "out",
  );
  const defaults = { codec: v8Codec, keyGroups: 8, nowMs: 0, sinkRecords: Infinity };
  return new Job(pipeline.graph, { ...defaults, ...options });
}
