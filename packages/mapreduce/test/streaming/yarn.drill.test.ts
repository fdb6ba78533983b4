import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { type Job, runJob } from "../../src/index.ts";
import { marked } from "../../src/job/job.ts";
import { writeRow } from "../parquet/parquet-files.ts";
import { yarn } from "../peers/peers.ts";
import { startYarn, type YarnCluster } from "../peers/yarn-cluster.ts";
import { catalog } from "./jobs/catalog.ts";

const CATALOG = join(import.meta.dirname, "jobs/catalog.ts");
const CITIES = ["Rome", "北京", '"New\nYork"'];
const lines = (count: number, line: (index: number) => string): string =>
  Array.from({ length: count }, (_, index) => `${line(index)}\n`).join("");

const FILES = {
  /** Two HDFS blocks. */
  text: lines(70_000, (index) => `the 北京 Öl w${index % 1_000} x${index % 7}`),
  orders: `id,city,total\n${lines(200, (index) => `${index},${CITIES[index % 3]},${index}`)}`,
  cities: '{"city":"北京","country":"CN"}\n{"city":"Lima","country":"PE"}\n',
  /** 45 seconds of work for the job `slow`. */
  short: lines(450, String),
};

describe.skipIf(yarn.missing !== "")(
  `on HDFS and YARN${yarn.missing}`,
  { timeout: 600_000 },
  () => {
    let directory: string;
    let cluster: YarnCluster;
    const data = (name: string): string => join(directory, "data", name);

    beforeAll(async () => {
      directory = mkdtempSync(join(tmpdir(), "quorate-yarn-"));
      mkdirSync(data(""));
      for (const [name, contents] of Object.entries(FILES)) writeFileSync(data(name), contents);
      cluster = await startYarn(directory);
      await cluster.fs("-put", data(""), "/data");
    }, 300_000);
    afterAll(async () => {
      await cluster?.stop();
      rmSync(directory, { recursive: true, force: true });
    });

    async function onYarn(job: string, inputs: readonly string[], ...flags: readonly string[]) {
      const cli = ["env", `test_job=${job}`, process.execPath, "--conditions=@quorate/source"];
      cli.push("bin/quorate-mapreduce.js", "hadoop");
      cli.push(CATALOG, "--run", "--hadoop", cluster.hadoop, "--jar", "unused");
      cli.push("--node", process.execPath, "--bundle", join(directory, `${job}.mjs`));
      cli.push("-D", `test.job=${job}`, "-o", `/${job}`, "-p", "2", ...flags, "-i", ...inputs);
      const { stderr } = await cluster.run(cli);
      const output = await cluster.fs("-cat", `/${job}/part-*`);
      return { log: stderr, lines: output.trimEnd().split("\n").toSorted() };
    }

    async function locally(name: string, ...inputs: readonly string[]): Promise<string[]> {
      const job = catalog[name]!;
      const sources = job.sources.map((source, index) => ({
        ...source,
        input: source.input.at!([data(inputs[index]!)]),
      }));
      const output = join(directory, `local-${name}`);
      await runJob(marked({ ...job, sources } as Job), { output });
      const parts = readdirSync(output).filter((part) => part.startsWith("part-"));
      const text = parts.map((part) => readFileSync(join(output, part), "utf8")).join("");
      return text.trimEnd().split("\n").toSorted();
    }

    it("the cluster has no network but loopback", async () => {
      const { stdout } = await cluster.run(["ip", "-json", "link", "show", "up"]);
      expect(JSON.parse(stdout)).toMatchObject([{ ifname: "lo" }]);
    });

    it("a word count over two blocks equals the local result", async () => {
      const { log, lines: counts } = await onYarn("wordCount", ["/data/text"]);
      expect(log).toContain("number of splits:2");
      expect(counts).toContain("北京\t70000");
      expect(counts).toEqual(await locally("wordCount", "text"));
    });

    it("an outer join of JSON lines and CSV equals the local result", async () => {
      const { lines: rows } = await onYarn("join", ["/data/cities", "/data/orders"]);
      expect(rows).toHaveLength(201);
      expect(rows).toEqual(await locally("join", "cities", "orders"));
    });

    it("a partition that starts with _ is refused, and read through a glob", async () => {
      mkdirSync(data("parts/_type=order"), { recursive: true });
      writeFileSync(data("parts/_type=order/rows"), "hidden\n");
      await cluster.fs("-put", data("parts"), "/parts");
      await expect(onYarn("distinct", ["/parts"])).rejects.toThrow("skip /parts/_type=order,");
      expect((await onYarn("distinct", ["/parts/_type=*/*"])).lines).toEqual(["hidden"]);
    });

    it("all mappers read a Parquet directory as the same table", async () => {
      writeRow(data("table/day=09/a.parquet"), { n: 1 });
      writeRow(data("table/day=10/a.parquet"), { n: 2, note: "x" });
      const { lines: rows } = await onYarn("parquet", [`file:${data("table")}/day=*`]);
      expect(rows).toEqual(await locally("parquet", "table"));
    });

    it("a slow mapper of a file: input outlives the task timeout", async () => {
      const timeout = ["task.timeout=20000", "task.timeout.check-interval-ms=1000"];
      const flags = timeout.flatMap((setting) => ["-D", `mapreduce.${setting}`]);
      expect((await onYarn("slow", [`file:${data("short")}`], ...flags)).lines).toHaveLength(450);
    });

    it("a failure names the application whose logs have the cause", async () => {
      const error = await onYarn("topK", ["/data/cities"]).catch((thrown: unknown) => thrown);
      const [, application] = /"yarn logs -applicationId (\w+)"/.exec(String(error)) ?? [];
      expect(application, String(error)).toBeDefined();
      const logs = join(cluster.logs, application!);
      const stderr = readdirSync(logs).map((each) =>
        readFileSync(join(logs, each, "stderr"), "utf8"),
      );
      expect(stderr.join("")).toMatch(/^quorate-mapreduce: (invalid-input|bad-record): /m);
    });
  },
);
