import {
  byRanges,
  defineChain,
  defineJob,
  descending,
  textFiles,
  textLines,
  uint,
  utf8,
} from "@quorate/mapreduce";
import wordCount from "./word-count.ts";

/** The words in the order of their counts, the most frequent first. */
export default defineChain("top words", wordCount, (counts) =>
  defineJob({
    name: "by count",
    input: textLines(counts),
    key: descending(uint),
    value: utf8,
    partition: byRanges(),
    map(record, pairs) {
      const [word, count] = record.text().split(" ");
      pairs.emit(Number(count), word!);
    },
    reduce(count, words, write) {
      for (const word of words) write(`${count} ${word}`);
    },
    output: textFiles(),
  }),
);
