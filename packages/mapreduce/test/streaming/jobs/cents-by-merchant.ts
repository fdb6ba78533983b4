import { csvFiles, defineJob, sum, textFiles, uint, utf8 } from "@quorate/mapreduce";

console.log("This message must not become a record.");

/** Sums a CSV column by merchant, and partitions the merchants alphabetically. */
export default defineJob<string, number, string>({
  name: "cents by merchant",
  input: csvFiles("unused"),
  key: utf8,
  value: uint,
  partition: (merchant, partitions) =>
    Math.min(partitions - 1, Math.floor(((merchant.charCodeAt(0) - 97) * partitions) / 26)),
  map: (record, pairs) => pairs.emit(record.field("merchant"), Number(record.field("cents"))),
  combine: sum,
  reduce: (merchant, cents, write) => {
    let total = 0;
    for (const each of cents) total += each;
    write(`${merchant}\t${total}`);
  },
  output: textFiles(),
});
