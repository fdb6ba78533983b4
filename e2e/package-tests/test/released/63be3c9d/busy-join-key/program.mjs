import { once } from "node:events";
import { createPipeline, fileCheckpoints, MemorySink, runPipeline } from "@quorate/stream";

export const IDS = Array.from({ length: 300 }, (_, at) => 300 - at);
/** The key "a" has many left rows, and the key 2 has many right rows. */
export const STORED = [
  { side: "right", id: 0, key: "a" },
  { side: "left", id: 0, key: 2 },
  ...IDS.flatMap((id) => [{ side: "left", id, key: "a" }, { side: "right", id, key: 2 }]),
];

/** Adds `records` to the rows in the checkpoint, and returns the changes. */
export async function joinRows(directory, records) {
  const source = {
    async *open({ positions, signal }) {
      let position = positions.get("") ?? 0;
      for (const record of records) yield { records: [record], position: ++position };
      if (!signal.aborted) await once(signal, "abort");
    },
  };
  let onRead;
  const allRead = new Promise((resolve) => (onRead = resolve));
  const all = createPipeline().from(source).named("rows").map((row) => {
    if (row === records.at(-1)) onRead();
    return row;
  });
  const side = (name) => all.filter((row) => row.side === name).keyBy(({ key }) => key);
  const rows = { idOf: ({ id }) => id };
  const sink = new MemorySink();
  const pipeline = side("left")
    .tableJoin(side("right"), (left, right) => `${left.id} ${right.id}`.padEnd(60), { left: rows, right: rows })
    .named("join")
    .to(sink, "out");
  const run = runPipeline(pipeline, { checkpoints: fileCheckpoints({ directory }) });
  await Promise.race([allRead, run.done]).then(() => run.stop());
  await run.done;
  return sink.committed;
}
