import { createPipeline, fileCheckpoints, fromArray, runPipeline } from "@quorate/stream";

/** Joins 200 rows with one, truncates them and adds row 7 again. Calls `onChange` for each result. */
export function joinRows(directory, onChange) {
  const ids = Array.from({ length: 200 }, (_, id) => id);
  const all = createPipeline().from(fromArray(["right", ...ids, -1, 7])).named("rows");
  const side = (type) => all.filter((row) => typeof row === type).keyBy(() => 0);
  const write = async (changes) => {
    for (const change of changes) await onChange(change);
  };
  const pipeline = side("number")
    .tableJoin(side("string"), (id) => id, {
      left: { idOf: Number, isTruncated: (id) => id < 0 },
      right: { idOf: String },
    })
    .named("join")
    .to({ recover() {}, open: () => ({ write, prepare() {}, commit() {} }) }, "out");
  return runPipeline(pipeline, { checkpoints: fileCheckpoints({ directory }), sinkRecords: 1 });
}
