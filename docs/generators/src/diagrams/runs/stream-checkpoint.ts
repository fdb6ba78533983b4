import assert from "node:assert/strict";
import { createPipeline, fromArray, MemorySink, runForTest, type Sink } from "@quorate/stream";
import { Sequence } from "../sequence.ts";

export async function streamCheckpoint(): Promise<string> {
  const sequence = new Sequence(["source", "sum", "sink"]);
  const totals = new MemorySink<number>();
  const reads: number[] = [];
  let starts = 0;
  const recorded: Sink<number> = {
    recover(context, transactions) {
      if (starts++ > 0) {
        sequence.note("sum", "the process crashes", "red");
        sequence.heading("Restart from checkpoint 1");
      }
      totals.recover(context, transactions);
    },
    open(context) {
      const writer = totals.open(context);
      return {
        write(records) {
          for (const total of records) sequence.message("sum", "sink", `total ${total}`);
          return writer.write(records);
        },
        prepare(id) {
          const transaction = writer.prepare?.(id);
          if (transaction) sequence.heading(`Barrier of checkpoint ${id}`);
          return transaction;
        },
        async commit(transaction) {
          await writer.commit?.(transaction);
          sequence.note(
            "sink",
            `checkpoint stored, so commit:\n${totals.committed.join(", ")} are visible`,
            "green",
          );
        },
      };
    },
  };

  const pipeline = createPipeline();
  pipeline
    .from(fromArray([5, 3, 4, 6], { batchSize: 1 }))
    .map((amount) => {
      reads.push(amount);
      sequence.message("source", "sum", `add ${amount}`);
      return amount;
    })
    .keyBy(() => "all")
    .reduce((total, amount) => total + amount)
    .to(recorded, "totals");
  await runForTest(pipeline, { checkpointEvery: 2, crashes: [{ afterBatches: 4, at: "batch" }] });
  assert.deepEqual(reads, [5, 3, 4, 6, 4, 6]);
  assert.deepEqual(totals.committed, [5, 8, 12, 18]);
  return sequence.draw("A pipeline resumes from a checkpoint");
}
