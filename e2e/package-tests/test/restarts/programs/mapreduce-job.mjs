import { defineJob, textFiles, textLines, uint, utf8 } from "@quorate/mapreduce";
import { record } from "./drill.mjs";

export default defineJob({
  name: "words",
  input: textLines("text"),
  key: utf8,
  value: uint,
  output: textFiles(),
  map(line, pairs) {
    record("started", `map-${line.text()}`);
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 20);
    pairs.emit("words", 1);
    record("done", `map-${line.text()}`);
  },
  reduce: (_, counts, write) => write(String([...counts].length)),
});
