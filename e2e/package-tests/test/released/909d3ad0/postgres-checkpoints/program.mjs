import { createPipeline, fromArray, noRestart, runPipeline } from "@quorate/stream";
import { postgresCheckpoints } from "@quorate/stream/postgres";

/** The long word makes the first layer span two chunks. */
const WORDS = ["a".repeat(270_000), "b", "b", "c", "b", "a".repeat(270_000), "c", "b"];

/** Counts the first `count` words, and calls `commit` with the lines of each transaction. */
export function countWords(pool, count, commit) {
  const lines = [];
  const pipeline = createPipeline();
  pipeline
    .from(fromArray(WORDS.slice(0, count)))
    .named("words")
    .keyBy((word) => word)
    .aggregate(
      { create: () => 0, add: (sum) => sum + 1, result: (sum) => sum },
      (sum, word) => `${word[0]} ${sum}`,
    )
    .named("count")
    .to(
      {
        recover: (_, transactions) => transactions.forEach((each) => commit(each)),
        open: () => ({ write: (more) => void lines.push(...more), prepare: () => lines.splice(0), commit }),
      },
      "lines",
    );
  const checkpoints = postgresCheckpoints(pool, { name: "words", maxLayers: 3 });
  return runPipeline(pipeline, { checkpoints, restart: noRestart }).done;
}
