import { mkdtemp, rm } from "node:fs/promises";
import { join } from "node:path";
import { type BenchOptions, percentile } from "@quorate/bench";
import { systemFileSystem } from "@quorate/runtime";
import { closedLoop, loadSeconds } from "../cluster/closed-loop.ts";
import type { RaftCluster } from "../cluster/raft-cluster.ts";

const DISKS = 3;
const WRITES = 500;
const FILE_BYTES = 1024 * 1024;
const RECORD = new Uint8Array(320).fill(120);

/**
 * Returns the lower bound of commit latency on one machine, in ms: two round trips (client to
 * leader, leader to follower) and a durable write. Three writes run concurrently, because three
 * nodes share the disk.
 */
export async function commitLimitMs(
  options: BenchOptions,
  { client, leader }: RaftCluster,
): Promise<number> {
  const ping = (): Promise<unknown> => client.request(leader, "bench/leader", new Uint8Array(0));
  const { p50Ms } = await closedLoop(1, loadSeconds(options, 1), ping);
  return 2 * p50Ms + (await durableWriteMs(options));
}

async function durableWriteMs({ dataDirectory, quick }: BenchOptions): Promise<number> {
  const writes = quick ? 10 : WRITES;
  const directory = await mkdtemp(join(dataDirectory, "limit-"));
  const files = await Promise.all(
    Array.from({ length: DISKS }, async (_, at) => {
      const file = await systemFileSystem.open(join(directory, `${at}`), { create: "new" });
      await file.writeDurably(new Uint8Array(FILE_BYTES), 0);
      return file;
    }),
  );
  const samplesMs: number[] = [];
  for (let at = 0; at < writes; at++) {
    const beginMs = performance.now();
    const write = async (file: (typeof files)[number]): Promise<void> => {
      await file.writeDurably(RECORD, at * RECORD.length);
      samplesMs.push(performance.now() - beginMs);
    };
    await Promise.all(files.map(write));
  }
  await Promise.all(files.map((file) => file.close()));
  await rm(directory, { recursive: true, force: true });
  return percentile(samplesMs, 50);
}
