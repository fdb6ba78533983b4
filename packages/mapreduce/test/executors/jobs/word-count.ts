import { defineJob, float64, sum, textFiles, textLines, utf8 } from "@quorate/mapreduce";

/** Counts words. A word that starts with "!" triggers a failure. */
export default defineJob({
  name: "word count",
  input: textLines("replaced by the test"),
  key: utf8,
  value: float64,
  combine: sum,
  map(record, pairs, context) {
    for (const word of record.text().split(" ")) {
      if (word === "!exit") process.exit(3);
      if (word === "!throw") throw new RangeError("as asked");
      if (word === "!leak")
        for (const all: unknown[] = []; ;)
          all.push(Array.from({ length: 1_000 }, () => word + all.length));
      pairs.emit(word, 1);
      context.count("words");
    }
  },
  reduce(word, counts, write) {
    let total = 0;
    for (const count of counts) total += count;
    write(`${word} ${total}`);
  },
  output: textFiles(),
});
