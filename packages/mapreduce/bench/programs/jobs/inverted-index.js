import { csvFiles, defineJob, json, jsonLinesFiles, uint, utf8 } from "@quorate/mapreduce";
import { combines, inputPathOf } from "../workload.js";

const common = {
  name: "inverted index",
  input: csvFiles(inputPathOf("documents")),
  key: utf8,
  output: jsonLinesFiles(),
};

const withoutCombine = defineJob({
  ...common,
  value: uint,
  map(document, pairs) {
    const id = document.number("id");
    for (const word of new Set(document.field("text").split(" "))) pairs.emit(word, id);
  },
  reduce: (word, ids, write) => write({ word, ids: [...ids] }),
});

const withCombine = defineJob({
  ...common,
  value: json(),
  map(document, pairs) {
    const id = document.number("id");
    for (const word of new Set(document.field("text").split(" "))) pairs.emit(word, [id]);
  },
  combine(left, right) {
    for (const id of right) left.push(id);
    return left;
  },
  reduce: (word, lists, write) => write({ word, ids: [...lists].flat().sort((a, b) => a - b) }),
});

export default combines ? withCombine : withoutCombine;
