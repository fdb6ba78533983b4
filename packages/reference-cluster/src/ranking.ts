/**
 * MapReduce: ranks the merchants by their reviews. The master runs in this process, and workers in
 * child processes read the shards directly. The job itself is defined in `ranking-job.ts`.
 */
import { randomUUID } from "node:crypto";
import { readdir, readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { startJob } from "./job-processes.ts";
import type { ClusterNodes } from "@quorate/cluster/nodes";
import type { Ranking } from "@quorate/food-ordering";
import { REVIEWS } from "@quorate/food-ordering/internal";
import { type MerchantRank, ranked } from "@quorate/food-ordering/ranking/internal";
import { kvSplits } from "@quorate/kv/mapreduce";
import { moduleUrl } from "@quorate/runtime/package-files/internal";
import { PROGRAM } from "./topology.ts";

/** The module that workers load. The path is valid from both `src` and `dist`. */
const RANKING_JOB = new URL("../bin/ranking-job.js", moduleUrl(import.meta.url));
/** The latest ranking in the cluster's file system, with one merchant per line. */
const LATEST_RANKING = "/rankings/latest.jsonl";

/** Starts a ranking of the current reviews. Its working directory is removed when it ends. */
export async function startRanking(nodes: ClusterNodes): Promise<Ranking> {
  const { directory, addresses } = nodes.processes;
  const output = join(directory.path, "rankings", `ranking-${randomUUID()}`);
  const job = await startJob({
    job: RANKING_JOB,
    splits: await kvSplits({
      clusterId: directory.clusterId,
      nodes: addresses,
      stores: [...nodes.stores.keys()],
      prefix: REVIEWS,
    }),
    output,
    program: PROGRAM,
    args: (start) => ["ranker", JSON.stringify(start)],
  });
  const finish = async (): Promise<readonly MerchantRank[]> => {
    try {
      await job.result;
      const merchants = await readRanking(output);
      const lines = merchants.map((merchant) => `${JSON.stringify(merchant)}\n`);
      await nodes.files?.writeFile(LATEST_RANKING, lines);
      return merchants;
    } finally {
      await rm(output, { recursive: true, force: true });
    }
  };
  return { ...job, result: finish() };
}

/** Merges the output files of the reduce tasks, best merchant first. */
async function readRanking(output: string): Promise<readonly MerchantRank[]> {
  const parts = (await readdir(output)).filter((name) => name.startsWith("part-"));
  const contents = await Promise.all(parts.map((name) => readFile(join(output, name), "utf8")));
  const lines = contents.flatMap((content) => content.split("\n").filter((line) => line !== ""));
  return ranked(lines.map((line) => JSON.parse(line) as MerchantRank));
}
