import { defineJob, textFiles, textLines, utf8 } from "@quorate/mapreduce";

/** Retains 8 KB for each value of a key, so a frequent word fills the heap. */
export default defineJob({
  name: "hot key",
  input: textLines("replaced by the test"),
  key: utf8,
  value: utf8,
  map: (record, pairs) => pairs.emit(record.text(), ""),
  reduce(word, values, write) {
    const retained = Array.from(values, () => Array.from({ length: 1_000 }, () => word));
    write(`${word} ${retained.length}`);
  },
  output: textFiles(),
});
