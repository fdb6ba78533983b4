// A glob that `path.join` built finds its files, on the real disk and in memory.
import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { runJob, textLines } from "quorate/mapreduce";
import { wordCount } from "quorate/mapreduce/jobs";
import { MemoryDisk } from "quorate/mapreduce/testing";

process.chdir(mkdtempSync("globs-"));

async function countRecords(input) {
  return (await runJob(wordCount({ input }), { output: "counts", overwrite: true })).recordsIn;
}

mkdirSync(join("books (1)", "new"), { recursive: true });
for (const name of ["a.txt", "b(.md", join("new", "c.txt")]) {
  writeFileSync(join("books (1)", name), "soup\n");
}
for (const [glob, files] of [
  [join("books (1)", "*.txt"), 1],
  [resolve("books (1)", "**", "*.txt"), 2],
  [join("books*", "new", "*"), 1],
  [join("books*", "b[(].*"), 1],
  ["books (1)/*.txt", 1],
]) {
  assert.equal(await countRecords(textLines(glob)), files, glob);
}

const disk = new MemoryDisk();
disk.makeDirectory("/books");
const file = disk.create("/books/a.txt");
file.append(Buffer.from("soup\n"));
file.close();
for (const glob of ["/books/*.txt", resolve("/", "*", "a.txt")]) {
  assert.equal(await countRecords(textLines(glob, {}, { disk })), 1, glob);
}
