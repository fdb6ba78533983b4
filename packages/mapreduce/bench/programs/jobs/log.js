import { defineJob, jsonLinesFiles, sum, textLines, uint, utf8 } from "@quorate/mapreduce";
import { inputPathOf, LOG_LINE } from "../workload.js";

export default defineJob({
  name: "bytes by path",
  input: textLines(inputPathOf("access")),
  key: utf8,
  value: uint,
  map(line, pairs) {
    const [, path, status, bytes] = LOG_LINE.exec(line.text());
    if (status === "200") pairs.emit(path, Number(bytes));
  },
  combine: sum,
  reduce: (path, sizes, write) => write({ path, bytes: [...sizes].reduce(sum) }),
  output: jsonLinesFiles(),
});
