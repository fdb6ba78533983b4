import { readFile, rm, writeFile } from "node:fs/promises";
import { defineJob, runJob, sum, textFiles, textLines, uint, utf8 } from "@quorate/mapreduce";

await writeFile("poem.txt", "to be or not to be\nthat is the question\n");

const wordCount = defineJob({
  name: "word count",
  input: textLines("poem.txt"), // or a folder, a glob, a list of them
  key: utf8, // what map emits: words …
  value: uint, // … and counts
  map: (line, pairs) => {
    for (const word of line.text().split(" ")) pairs.emit(word, 1);
  },
  combine: sum, // adds up counts early, so that less is sorted
  reduce: (word, counts, write) => {
    let total = 0;
    for (const count of counts) total += count;
    write(`${word} ${total}`);
  },
  output: textFiles(),
});

const { recordsIn, recordsOut } = await runJob(wordCount, { output: "counts" });
console.log(`${recordsIn} lines, ${recordsOut} different words`); // 2 lines, 8 different words
console.log(await readFile("counts/part-00000", "utf8")); // be 2, is 1, not 1, … a line each

await rm("poem.txt");
await rm("counts", { recursive: true });
