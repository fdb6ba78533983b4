import { describe, expect, it } from "vitest";
import { csvFiles } from "../../src/input/text-input.ts";
import { defineMapJob } from "../../src/job/define-map-job.ts";
import type { Job } from "../../src/job/job.ts";
import { textFiles } from "../../src/output/text-files.ts";
import { streamingMap } from "../../src/streaming/index.ts";
import { runPart } from "./run-part.ts";

function job(options: Parameters<typeof csvFiles>[1] = {}): Job {
  return defineMapJob<string>({
    name: "cents",
    input: csvFiles("/never/read", options),
    map: (record, write) => write(`${record.field("merchant")}: ${record.field("cents")}`),
    output: textFiles(),
  });
}

const ROWS = 'm1,950\n"Pho, Hanoi",400\n\n';
const FOUND = "m1: 950\nPho, Hanoi: 400\n";
const FIRST = { mapreduce_map_input_file: "/orders.csv", mapreduce_map_input_start: "0" };
const LATER = { ...FIRST, mapreduce_map_input_start: "4096" };
const columns = { quorate_columns: "merchant,cents" };

describe("a mapper knows the names of CSV columns", () => {
  it.each([
    ["from the header in the first split", `merchant,cents\n${ROWS}`, FIRST],
    ["from a header after a byte-order mark", `\ufeffmerchant,cents\n${ROWS}`, FIRST],
    ["from a header that equals the setting", `merchant,cents\n${ROWS}`, { ...FIRST, ...columns }],
    ["from the setting in a later split", ROWS, { ...LATER, ...columns }],
    ["from the first line of a pipe", `merchant,cents\n${ROWS}`, {}],
    ["from the setting in a pipe without a header", ROWS, columns],
    ["from the setting in a pipe with a header", `merchant,cents\n${ROWS}`, columns],
    ["from the source's own setting", ROWS, { ...LATER, quorate_columns_0: "merchant,cents" }],
  ])("%s", async (_, lines, env) => {
    const { code, out } = await runPart(streamingMap, job(), lines, env);
    expect([code, out.toString()]).toEqual([0, FOUND]);
  });

  it("with another delimiter, also in the setting", async () => {
    const env = { ...LATER, quorate_columns: "merchant;cents" };
    const { out } = await runPart(streamingMap, job({ delimiter: ";" }), "m1;950\n", env);
    expect(out.toString()).toBe("m1: 950\n");
  });

  it("from the setting for files without a header", async () => {
    const env = { ...FIRST, ...columns };
    const { out } = await runPart(streamingMap, job({ header: false }), ROWS, env);
    expect(out.toString()).toBe(FOUND);
  });

  it("a later split without the setting fails and names it", async () => {
    const { code, error } = await runPart(streamingMap, job(), ROWS, LATER);
    expect([code, error]).toEqual([
      1,
      expect.stringContaining("--columns first,second or -D quorate.columns=first,second"),
    ]);
  });

  it("a header that differs from the setting fails the task", async () => {
    const lines = `cents,merchant\n${ROWS}`;
    const { code, error } = await runPart(streamingMap, job(), lines, { ...FIRST, ...columns });
    expect([code, error]).toEqual([1, expect.stringContaining("but quorate.columns is")]);
  });

  it("a malformed header fails the task and names the file", async () => {
    const { code, error } = await runPart(streamingMap, job(), '"merchant,cents\n', FIRST);
    expect([code, error]).toEqual([1, expect.stringContaining("/orders.csv")]);
  });

  it("a job that uses no column names needs no setting", async () => {
    const plain = defineMapJob<string>({
      name: "rows",
      input: csvFiles("/never/read"),
      map: (record, write) => write(record.csv().join("|")),
      output: textFiles(),
    });
    expect((await runPart(streamingMap, plain, ROWS, LATER)).out.toString()).toBe(
      "m1|950\nPho, Hanoi|400\n",
    );
  });
});
