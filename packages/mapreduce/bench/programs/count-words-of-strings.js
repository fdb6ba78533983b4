import { defineJob, float64, sum, textFiles, textLines, utf8 } from "@quorate/mapreduce";

/** Word count as most users would write it, with strings. */
export default defineJob({
  name: "count words of strings",
  input: textLines("replaced by the benchmark"),
  key: utf8,
  value: float64,
  combine: sum,
  map(record, pairs) {
    for (const word of record.text().split(" ")) pairs.emit(word, 1);
  },
  reduce(word, counts, write) {
    let total = 0;
    for (const count of counts) total += count;
    write(`${word} ${total}`);
  },
  output: textFiles(),
});
