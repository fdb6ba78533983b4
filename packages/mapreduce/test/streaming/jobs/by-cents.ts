import { uint } from "../../../src/codec/numbers.ts";
import { utf8 } from "../../../src/codec/text.ts";
import { csvFiles } from "../../../src/input/text-input.ts";
import { byRanges } from "../../../src/job/partitioner.ts";
import { defineJob, sortBy } from "../../../src/job/define-job.ts";
import { textFiles } from "../../../src/output/text-files.ts";

/** Sorts by amount across all partitions, and then by merchant. */
export default defineJob<number, string, string>({
  name: "by cents",
  input: csvFiles("unused"),
  key: uint,
  value: utf8,
  partition: byRanges(),
  sort: sortBy((merchant) => merchant, utf8),
  map: (record, pairs) => pairs.emit(Number(record.field("cents")), record.field("merchant")),
  reduce: (cents, merchants, write) => {
    for (const merchant of merchants) write(`${cents}\t${merchant}`);
  },
  output: textFiles(),
});
