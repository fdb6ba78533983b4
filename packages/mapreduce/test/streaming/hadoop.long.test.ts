import { execFile } from "node:child_process";
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { gzipSync } from "node:zlib";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { checkRemotePartitions } from "../../src/command-line/hidden-partitions.ts";
import { type Job, runJob } from "../../src/index.ts";
import { marked } from "../../src/job/job.ts";
import { hadoopArguments } from "../../src/streaming/hadoop-command.ts";
import { packageJob } from "../../src/streaming/package-job.ts";
import { writeHadoopScript } from "../peers/hadoop-script.ts";
import { hadoop } from "../peers/peers.ts";
import { catalog } from "./jobs/catalog.ts";

const run = promisify(execFile);
const PACKAGE = join(import.meta.dirname, "../..");
const CATALOG = join(import.meta.dirname, "jobs/catalog.ts");
const TIMEOUT_MS = 600_000;

const LINES = ["the end", "\tof\tthe", "a", "Öl, the oil", "北京 the", "zebra", ""];
const CITIES = ["Rome", "北京", '"Oslo, NO"', '"New\nYork"'];
const SHEET = 'city,total\r\n北京上海,1\r\n"two\r\nlines",2\r\n\r\nOslo,3';
const utf16 = (text: string): Buffer => Buffer.from(`\ufeff${text}`, "utf16le");
const FILES: Readonly<Record<string, string | Buffer>> = {
  "text/a.txt": Array.from({ length: 300 }, (_, line) => `${LINES[line % 7]}\r\n`).join(""),
  "orders/a.csv": `id,city,total\n${Array.from(
    { length: 200 },
    (_, row) => `${"az"[row % 2]}${(row * 7) % 200},${CITIES[row % 4]},${row}\n`,
  ).join("")}`,
  "orders cities/a.jsonl": '{"city":"北京","country":"CN"}\n\n{"city":"Lima","country":"PE"}\n',
  "spreadsheets/bom.csv": `\ufeff${SHEET}`,
  "spreadsheets/utf-16le.csv": utf16(`${SHEET}\r\n`),
  "spreadsheets/nested/cr.csv": "city;total\rRome;4\rLima;5\r",
  "spreadsheets/compressed.csv.gz": gzipSync(utf16(SHEET)),
  "spreadsheets/empty.csv": "",
  "parts/day=1/_type=big order/rows": "1\n",
  "parts/day=2/type=order/rows": "2\n",
  "parts/day=2/_temporary/_type=order/rows": "3\n",
  "parts/day=2/_type=empty/_SUCCESS": "",
  "gb18030/a.csv": Buffer.from("\xb1\xed,2026\r\ncity,total\r\n\xb1\xb1\xbe\xa9,1\r\n", "latin1"),
};

interface Case {
  readonly job: string;
  /** `viewfs` stands in for HDFS: only Hadoop can open its files. */
  readonly scheme: "file" | "viewfs";
  /** Arguments that match are removed from the generated command. */
  readonly without?: RegExp;
  /** Whether to add Hadoop's `-combiner`, as a command that is written by hand may. */
  readonly hasCombiner?: boolean;
  /** The task's error, if the job must fail. */
  readonly error?: string;
}

const CASES: readonly Case[] = [
  { job: "wordCount", scheme: "viewfs" },
  { job: "wordCount", scheme: "file", without: /keyonlytext|map\.combine/, hasCombiner: true },
  { job: "distinct", scheme: "file" },
  { job: "grep", scheme: "viewfs" },
  { job: "sortRecordsBy", scheme: "file" },
  { job: "invertedIndex", scheme: "file" },
  { job: "topK", scheme: "viewfs" },
  { job: "averageByKey", scheme: "file" },
  { job: "join", scheme: "viewfs" },
  { job: "spreadsheets", scheme: "viewfs" },
  { job: "gb18030", scheme: "viewfs" },
  { job: "utf16", scheme: "file" },
  { job: "utf16", scheme: "viewfs", error: "its encoding is utf-16le; use --whole-files" },
  { job: "join", scheme: "file", without: /key\.fields/, error: "key.fields=2" },
];

describe.skipIf(hadoop.missing !== "")(`on real Hadoop${hadoop.missing}`, () => {
  /** Has no node_modules above it. */
  let directory: string;
  let exitCodes: string[];
  let log: string;
  const data = (path: string): string => join(directory, "data", path);
  const program = (): string => join(directory, "hadoop");
  const settings = (): string[] => [
    `hadoop.tmp.dir=${join(directory, "tmp")}`,
    `mapreduce.jobtracker.staging.root.dir=${join(directory, "staging")}`,
    `fs.viewfs.mounttable.test.link./data=file://${data("")}`,
    "mapreduce.job.maps=2",
    "mapreduce.task.io.sort.mb=1",
    "mapreduce.client.progressmonitor.pollinterval=20",
  ];

  beforeAll(async () => {
    directory = mkdtempSync(join(tmpdir(), "quorate-hadoop-"));
    for (const [path, contents] of Object.entries(FILES)) {
      mkdirSync(dirname(data(path)), { recursive: true });
      writeFileSync(data(path), contents);
    }
    // `hadoop fs` needs this file on its class path, which is the last option.
    writeFileSync(join(directory, "core-site.xml"), "<configuration/>");
    const options = [...hadoop.options.slice(0, -1), `${hadoop.options.at(-1)}:${directory}`];
    writeHadoopScript(program(), ["java", ...options], directory);
    const bundle = join(directory, "it's-packaged.mjs");
    writeFileSync(bundle, await packageJob(CATALOG, [btoa("m")]));
    const argumentFiles = CASES.map(({ job: name, scheme, without, hasCombiner }, index) => {
      const job = catalog[name]!;
      const root = scheme === "file" ? `file:${data("")}` : "viewfs://test/data";
      const flags = hadoopArguments(job, {
        bundle,
        source: name,
        inputs: job.sources.map(({ input }) => input.paths!.map((path) => `${root}/${path}`)),
        output: join(directory, `out-${index}`),
        partitions: 2,
        node: process.execPath,
        define: [...settings(), `test.job=${name}`],
      });
      const file = join(directory, `arguments-${index}`);
      const kept = flags.filter(([, value]) => !without?.test(value));
      const [, mapper] = flags.find(([flag]) => flag === "-mapper")!;
      if (hasCombiner) kept.push(["-combiner", mapper.replace(/map$/, "combine")]);
      writeFileSync(file, `${kept.flat().join("\0")}\0`);
      return file;
    });
    const driver = join(import.meta.dirname, "../peers/HadoopJobs.java");
    const args = [...hadoop.options, driver, ...argumentFiles];
    const { stdout, stderr } = await run("java", args, { cwd: directory, maxBuffer: 1e8 });
    exitCodes = stdout.match(/(?<=^exit )\d+/gm) ?? [];
    log = stderr;
  }, TIMEOUT_MS);
  afterAll(() => rmSync(directory, { recursive: true, force: true }));

  function readLines(output: string): string[] {
    const parts = readdirSync(output).filter((name) => name.startsWith("part-"));
    return parts.sort().flatMap((name) =>
      readFileSync(join(output, name), "utf8")
        .split(/(?<=\n)/)
        .filter(Boolean),
    );
  }

  async function runLocally(job: Job): Promise<string[]> {
    const sources = job.sources.map((source) => ({
      ...source,
      input: source.input.at!(source.input.paths!.map(data)),
    }));
    const output = join(directory, "local");
    await runJob(marked({ ...job, sources } as Job), { output, overwrite: true });
    return readLines(output);
  }

  for (const [index, { job, scheme, error }] of CASES.entries()) {
    const outcome = error ? `fails with "${error}"` : "equals the local result";
    it(`${job} from ${scheme}: ${outcome}`, async () => {
      expect(exitCodes[index], log).toBe(error ? "1" : "0");
      if (error) return expect(log).toContain(error);
      const actual = readLines(join(directory, `out-${index}`));
      const expected = await runLocally(catalog[job]!);
      expect(expected.length).toBeGreaterThan(0);
      if (/^(sort|topK)/.test(job)) expect(actual).toEqual(expected);
      else expect(actual.toSorted()).toEqual(expected.toSorted());
    });
  }

  it.for([
    [true, "viewfs://test/data/parts"],
    [true, "./data/parts/day=1/_type=*"],
    [false, "viewfs://test/data/parts/day=2"],
    [false, "data/parts", "data/parts/*/_type=*/*"],
  ] as const)(
    "a listing shows whether a partition would be skipped: %s for %s",
    { timeout: TIMEOUT_MS },
    async ([isSkipped, ...inputs]) => {
      using warn = vi.spyOn(process.stderr, "write");
      const checked = checkRemotePartitions(inputs, program(), settings());
      if (isSkipped) await expect(checked).rejects.toThrow("day=1/_type=big order, because");
      else await expect(checked).resolves.toBeUndefined();
      expect(warn).not.toHaveBeenCalled();
    },
  );

  it(
    "the hadoop command samples ranges, packages sortRecords and runs it",
    async () => {
      const output = join(directory, "sorted");
      const cli = ["--conditions=@quorate/source"];
      cli.push("bin/quorate-mapreduce.js", "hadoop", CATALOG, "--run", "-p", "2", "-o", output);
      cli.push("-i", data("text"), "--bundle", join(directory, "sort.mjs"), "--jar", "unused");
      cli.push("--hadoop", program(), "--node", process.execPath);
      cli.push(...settings().flatMap((setting) => ["-D", setting]));
      await run(process.execPath, cli, { cwd: PACKAGE });
      expect(readLines(output)).toEqual(await runLocally(catalog["sortRecords"]!));
      for (const part of ["part-00000", "part-00001"]) {
        expect(readFileSync(join(output, part), "utf8")).not.toBe("");
      }
    },
    TIMEOUT_MS,
  );
});
