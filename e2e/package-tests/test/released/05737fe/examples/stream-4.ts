import {
  createPipeline,
  type DeadLetter,
  fromArray,
  MemorySink,
  runPipeline,
} from "@quorate/stream";

const letters = new MemorySink<DeadLetter>();
const shares = new MemorySink<number>();
const pipeline = createPipeline();
pipeline
  .from(fromArray(["4", "{", "0"]))
  .map((line) => JSON.parse(line) as number)
  .named("parse")
  .map((count) => 100n / BigInt(count))
  .named("share")
  .map(Number)
  .to(shares, "shares");
pipeline.deadLettersTo(letters, "letters");
await runPipeline(pipeline).done;
console.log(shares.committed); // [25]
for (const { operator, record, message } of letters.committed) {
  console.log(operator, record, message); // of "{" and of "0"
}
