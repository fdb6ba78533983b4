/** The child process of standard-input.long.test.ts. Arguments: `process|thread [first]`. */
import { isMainThread, Worker } from "node:worker_threads";
import { threadProgram } from "@quorate/runtime/threads/internal";
import { type RecordBatch, textLines } from "@quorate/mapreduce";

const onlyFirst = process.argv[3] === "first";
const input = textLines("-");
const options = { maxRecordBytes: 1_000 };

function lastOf({ bytes, starts, ends, count }: RecordBatch): string {
  return Buffer.from(bytes.subarray(starts[count - 1], ends[count - 1])).toString();
}

async function main(): Promise<void> {
  const splits = await input.splits({ splitBytes: 10 });
  let lines = 0;
  let last = "";
  for await (const batch of input.read(splits[0]!, options)) {
    lines += batch.count;
    last = lastOf(batch);
    if (onlyFirst) return;
  }
  let again = "";
  try {
    for await (const batch of input.read(splits[0]!, options)) again = lastOf(batch);
  } catch (error) {
    again = (error as { readonly code: string }).code;
  }
  process.stdout.write(JSON.stringify({ splits, lines, last, again }));
}

if (process.argv[2] === "thread" && isMainThread) {
  const { program, options: own } = threadProgram(import.meta.url, {
    source: "./read-standard-input.ts",
    built: "./read-standard-input.js",
  });
  // oxlint-disable-next-line no-new -- the worker exits on its own
  new Worker(program, { ...own, argv: process.argv.slice(2) });
} else {
  void main();
}
