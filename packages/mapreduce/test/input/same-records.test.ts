import {
  appendFileSync,
  createReadStream,
  existsSync,
  linkSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { csvRows, readRecords } from "@quorate/records";
import { expect, it } from "vitest";
import { csvFiles, defineMapJob, runJob, textFiles, textLines } from "../../src/index.ts";
import { directoryWith } from "../s3/test-bucket.ts";
import { readAll } from "./split-readers.ts";

it("a file counts once, however many links to it the directory has", async () => {
  const outside = directoryWith({ c: "c\n" });
  const directory = directoryWith({ b: "b\n", twin: "b\n" });
  symlinkSync("b", join(directory, "a"));
  linkSync(join(directory, "twin"), join(directory, "z"));
  for (const name of ["c", "d"]) symlinkSync(join(outside, "c"), join(directory, name));
  expect(await readAll(textLines(directory))).toEqual(["b", "c", "b"]);
});

it.each([
  ["an equal", "a\nb\n", ["a", "b"]],
  ["a half-written", "a\n", ["a", "b"]],
  ["a longer", "a\nb\nc\n", ["a", "b", "c"]],
  ["another", "c\n", ["c", "a", "b"]],
])("an archive next to %s plain file gives each line once", async (_, text, expected) => {
  const directory = directoryWith({ "app.log.1": text });
  writeFileSync(join(directory, "app.log.1.gz"), gzipSync("a\nb\n"));
  expect(await readAll(textLines(directory))).toEqual(expected);
});

it.each([
  ["ends", "", 1],
  ["differs", "other\n", 2],
])("an archive is compared to its end with a large file that %s there", async (_, rest, copies) => {
  const lines = Array.from({ length: 30_000 }, (_line, at) => `${at}`.padEnd(50) + "\n").join("");
  const directory = directoryWith({ log: lines + rest });
  writeFileSync(join(directory, "log.gz"), gzipSync(`${lines}last\n`));
  const read = await readAll(textLines(directory));
  expect([read.length, read.at(-1)]).toEqual([copies * 30_001, "last"]);
});

it("a corrupt archive is not taken for a copy of its plain namesake", async () => {
  const directory = directoryWith({ log: "a\n" });
  writeFileSync(join(directory, "log.gz"), gzipSync("b\nc\n").subarray(0, 14));
  await expect(readAll(textLines(directory))).rejects.toThrow("truncated or corrupt");
});

it.each([
  ["00\n", "invalid-input"],
  ["\nc,1\n", "committed"],
  ["", "committed"],
])("if %j is appended to a last line that was read, the job is %s", async (rest, outcome) => {
  const directory = directoryWith({ orders: "a,100\nb,12" });
  const [file, output] = [join(directory, "orders"), join(directory, "out")];
  const job = defineMapJob({
    name: "copy",
    input: textLines(file),
    map: (line) => void (line.text() === "b,12" && appendFileSync(file, rest)),
    output: textFiles(),
  });
  const result = runJob(job, { output }).then(() => "committed");
  expect(await result.catch(({ code }) => code)).toBe(outcome);
  expect(existsSync(output)).toBe(outcome === "committed");
});

it.each(["id;n\na;0.5\nb;1.125\n", 'id,n\na,5\nb,"1,125"\n'])(
  "an ambiguous number is never skipped as a bad record, in %j",
  async (text) => {
    const directory = directoryWith({ weights: text });
    const file = join(directory, "weights");
    const job = defineMapJob({
      name: "copy",
      input: csvFiles(file),
      map: (row, write) => write(`${row.number("n")}`),
      output: textFiles(),
    });
    const refusal = { code: "invalid-input", message: expect.stringContaining("set decimal") };
    const running = runJob(job, { output: join(directory, "out"), badRecords: { limit: 9 } });
    await expect(running).rejects.toMatchObject(refusal);
    const rows = readRecords(createReadStream(file), csvRows({ fields: { n: "number" } }), {
      onInvalid() {},
    });
    await expect(Array.fromAsync(rows)).rejects.toMatchObject(refusal);
  },
);
