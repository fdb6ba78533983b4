import { startJob } from "@quorate/cluster/mapreduce";
import type { DistributedFileSystem } from "@quorate/file-system";
import { type KvInputOptions, kvSplits } from "@quorate/kv/mapreduce";
import { moduleUrl } from "@quorate/runtime/package-files";
import { randomUUID } from "node:crypto";
import { readdir, readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { type MerchantRank, ranked } from "@quorate/food-ordering/ranking";
import { type Ranking, REVIEWS } from "@quorate/food-ordering";
import { PROGRAM } from "./processes.ts";

/** What workers load, seen from `src` and from `dist` alike. */
const RANKING_JOB = new URL("../bin/ranking-job.js", moduleUrl(import.meta.url));

/**
 * Ranks the merchants by the reviews there are now, on workers in processes of their own.
 *
 * @param folder a folder of the ranking's own is made in it, and removed
 * @param files has the last one, a merchant a line
 */
export async function startRanking(
  folder: string,
  shards: Omit<KvInputOptions, "prefix">,
  files: DistributedFileSystem,
): Promise<Ranking> {
  const output = join(folder, `ranking-${randomUUID()}`);
  const job = await startJob({
    ...{ job: RANKING_JOB, output, program: PROGRAM },
    splits: await kvSplits({ ...shards, prefix: REVIEWS }),
    args: (start) => ["ranker", JSON.stringify(start)],
  });
  return { ...job, result: merchantsOf(job.result, output, files) };
}

async function merchantsOf(
  job: Promise<unknown>,
  output: string,
  files: DistributedFileSystem,
): Promise<readonly MerchantRank[]> {
  try {
    await job;
    const parts = (await readdir(output)).filter((name) => name.startsWith("part-"));
    const texts = await Promise.all(parts.map((name) => readFile(join(output, name), "utf8")));
    const lines = texts.flatMap((text) => text.split("\n").filter((line) => line !== ""));
    const merchants = ranked(lines.map((line) => JSON.parse(line) as MerchantRank));
    await files.writeFile(
      "/rankings/latest.jsonl",
      merchants.map((each) => `${JSON.stringify(each)}\n`),
    );
    return merchants;
  } finally {
    await rm(output, { recursive: true, force: true });
  }
}
