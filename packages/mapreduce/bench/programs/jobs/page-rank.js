import {
  csvFiles,
  defineChain,
  defineJob,
  json,
  jsonLines,
  jsonLinesFiles,
  uint,
} from "@quorate/mapreduce";
import { DAMPING, pages, inputPathOf, ROUNDS } from "../workload.js";

const linksByPage = defineJob({
  name: "links by page",
  input: csvFiles(inputPathOf("links")),
  key: uint,
  value: uint,
  map: (link, pairs) => pairs.emit(link.number("source"), link.number("target")),
  reduce: (page, targets, write) => write({ page, rank: 1 / pages, targets: [...targets] }),
  output: jsonLinesFiles(),
});

/** The textbook round: a page sends its links to itself, and a share of its rank to each target. */
const round = (number) => (previous) =>
  defineJob({
    name: `round ${number}`,
    input: jsonLines(previous),
    key: uint,
    value: json(),
    map(record, pairs) {
      const { page, rank, targets } = record.json();
      pairs.emit(page, targets);
      for (const target of targets) pairs.emit(target, rank / targets.length);
    },
    reduce(page, values, write) {
      let targets;
      let received = 0;
      for (const value of values) {
        if (Array.isArray(value)) targets = value;
        else received += value;
      }
      const rank = (1 - DAMPING) / pages + DAMPING * received;
      write(number < ROUNDS ? { page, rank, targets } : { page, rank });
    },
    output: jsonLinesFiles(),
  });

const rounds = Array.from({ length: ROUNDS }, (_, index) => round(index + 1));
export default defineChain("PageRank", linksByPage, ...rounds);
