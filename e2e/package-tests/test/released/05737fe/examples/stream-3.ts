import {
  createPipeline,
  type DeadLetter,
  deadLetter,
  fromArray,
  MemorySink,
  outputTag,
  runPipeline,
} from "@quorate/stream";

const broken = outputTag<DeadLetter<string>>("broken");
const [values, letters] = [new MemorySink<number>(), new MemorySink<DeadLetter<string>>()];
const pipeline = createPipeline();
const parsed = pipeline
  .from(fromArray(["1", "{", "3"]))
  .named("lines")
  .map((line) => JSON.parse(line) as number)
  .named("parse")
  .onError(deadLetter(broken));
parsed.to(values, "values");
parsed.sideOutput(broken).to(letters, "letters");
await runPipeline(pipeline).done;
console.log(values.committed); // [1, 3]
console.log(letters.committed[0]?.place); // { source: "lines", split: "", position: undefined, index: 1 }
