import {
  byRanges,
  defineChain,
  defineJob,
  descending,
  sum,
  textFiles,
  textLines,
  uint,
} from "@quorate/mapreduce";
import wordCount from "./word-count.ts";

/** Counts how many words have each frequency, and sorts the most common frequencies first. */
export default defineChain(
  "counts of counts",
  wordCount,
  (counted) =>
    defineJob<number, number, string>({
      name: "words of each count",
      input: textLines(counted),
      key: uint,
      value: uint,
      combine: sum,
      map(record, pairs, context) {
        pairs.emit(Number(record.text().split(" ")[1]), 1);
        context.count("different words");
      },
      reduce(count, ones, write) {
        for (const words of ones) write(`${count} ${words}`);
      },
      output: textFiles(),
    }),
  (counts) =>
    defineJob<number, number, string>({
      name: "by number of words",
      input: textLines(counts),
      key: descending(uint),
      value: uint,
      partition: byRanges(),
      map(record, pairs, context) {
        const [count, words] = record.text().split(" ").map(Number);
        pairs.emit(words!, count!);
        context.count("different counts");
      },
      reduce(words, ofCount, write) {
        for (const count of ofCount) write(`${words} words: ${count}`);
      },
      output: textFiles(),
    }),
);
