import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { defineJob, runJob, sum, textFiles, textLines, uint, utf8 } from "@quorate/mapreduce";

const folder = await mkdtemp(join(tmpdir(), "example-"));
await writeFile(join(folder, "text"), "to be or not to be\nthat is the question\n");

const wordCount = defineJob<string, number, string>({
  name: "word count",
  input: textLines(join(folder, "text")), // or several paths, folders, globs, "-"
  key: utf8,
  value: uint,
  map: (record, pairs) => {
    for (const word of record.text().split(" ")) pairs.emit(word, 1);
  },
  combine: sum,
  reduce: (word, counts, write) => {
    let total = 0;
    for (const count of counts) total += count;
    write(`${word}\t${total}`);
  },
  output: textFiles(),
});

const result = await runJob(wordCount, { output: join(folder, "words") });
console.log(`${result.recordsIn} lines, ${result.recordsOut} words`);
console.log(await readFile(join(folder, "words", "part-00000"), "utf8")); // be 2, is 1, …
await rm(folder, { recursive: true });
