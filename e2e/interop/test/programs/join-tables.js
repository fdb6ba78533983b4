// Joins two CSV files. It writes the pairs to a transactional sink, and appends them to a log from
// a `for await` loop. It kills itself in the loop, `killAfter` records after a checkpoint.
import { appendFileSync } from "node:fs";
import { boundedDisorder, createPipeline, fileCheckpoints } from "@quorate/stream";
import { csvRows, filesSink, filesSource } from "@quorate/stream/files";

const [directory, killAfter] = process.argv.slice(2);
const RECORDS_BEFORE_CHECKPOINT = 500;

const pipeline = createPipeline();
const table = (name) =>
  pipeline
    .from(
      filesSource({
        directory: `${directory}/${name}.csv`,
        format: csvRows({ fields: { id: "number", key: "number" } }),
      }),
      { watermarks: boundedDisorder(({ id }) => id, 0) },
    )
    .named(name)
    .keyBy(({ key }) => key);
const [lefts, rights] = [table("lefts"), table("rights")];
const toLine = (left, right) => `${left.id},${right.id}`;
const pairs = lefts.tableJoin(rights, toLine).named("pairs");
pairs.to(filesSink({ directory: `${directory}/pairs`, encode: String }), "all");
lefts
  .tableJoin(rights, toLine, { right: { keep: "last" } })
  .named("upserts")
  .to(filesSink({ directory: `${directory}/upserts`, encode: String }), "newest");
/** @type {(left?: { id: number }, right?: { id: number }) => string} */
const toOuterLine = (left, right) => `${left?.id ?? ""},${right?.id ?? ""}`;
for (const outer of /** @type {const} */ (["left", "right", "full"])) {
  lefts
    .intervalJoin(rights, { fromMs: -200, toMs: 400, outer }, toOuterLine)
    .named(`${outer} join`)
    .to(filesSink({ directory: `${directory}/${outer}`, encode: String }), outer);
}

const checkpoints = fileCheckpoints({ directory: `${directory}/checkpoints` });
const save = checkpoints.save.bind(checkpoints);
/** @type {Promise<unknown> | undefined} */
let saving;
checkpoints.save = (checkpoint) => (saving = save(checkpoint));

const results = pairs.results({
  checkpoints,
  checkpointIntervalMs: Infinity,
  closeWindowsAtEnd: true,
});
let received = 0;
let killAt = Infinity;
for await (const pair of results) {
  if (++received === RECORDS_BEFORE_CHECKPOINT && killAfter) {
    void results.run.savepoint({ write: async () => {} });
  }
  if (killAfter && saving && killAt === Infinity) {
    await saving;
    killAt = received + Number(killAfter);
  }
  if (received >= killAt) process.kill(process.pid, "SIGKILL");
  appendFileSync(`${directory}/loop.csv`, `${pair}\n`);
}
