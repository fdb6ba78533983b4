import { readFile, rm, writeFile } from "node:fs/promises";
import { defineJob, runJob, sum, textFiles, textLines, uint, utf8 } from "@quorate/mapreduce";

await writeFile("poem.txt", "to be or not to be\nthat is the question\n");

const wordCount = defineJob({
  name: "word count",
  input: textLines("poem.txt"), // a file, a directory, a glob, or an array of them
  key: utf8, // the codec of the keys that map emits
  value: uint, // the codec of the values
  map: (line, pairs) => {
    for (const word of line.text().split(" ")) pairs.emit(word, 1);
  },
  combine: sum, // adds counts before the sort, so there is less to sort
  reduce: (word, counts, write) => {
    let total = 0;
    for (const count of counts) total += count;
    write(`${word} ${total}`);
  },
  output: textFiles(),
});

const { recordsIn, recordsOut } = await runJob(wordCount, { output: "counts" });
console.log(`${recordsIn} lines, ${recordsOut} different words`); // 2 lines, 8 different words
console.log(await readFile("counts/part-00000", "utf8")); // one line per word: be 2, is 1, ...

await rm("poem.txt");
await rm("counts", { recursive: true });
