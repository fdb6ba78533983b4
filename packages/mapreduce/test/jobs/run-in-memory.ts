import { OutputCommitter } from "../../src/output/committer.ts";
import type { Job } from "../../src/job/job.ts";
import type { Segment } from "../../src/sort/run-format.ts";
import { type MapWork, setUp, type TaskEnvironment } from "../../src/task/task.ts";
import { runMapTask } from "../../src/task/run-map-task.ts";
import { runReduceTask } from "../../src/task/run-reduce-task.ts";
import type { MemoryDisk } from "../../src/testing/index.ts";

export interface Sizes {
  readonly splitBytes: number;
  readonly partitions: number;
  readonly memoryBytes: number;
  /** The first key of each partition except partition 0, for range partitioning. */
  readonly ranges?: readonly string[];
}

/** Runs a job's tasks sequentially and commits the output to `/out`. */
export async function runInMemory(disk: MemoryDisk, job: Job, sizes: Sizes): Promise<void> {
  const loaded = await setUp(job);
  const committer = new OutputCommitter({ output: "/out", job: "test" }, { disk });
  committer.begin();
  const segments: Segment[] = [];
  const works = await mapWorks(job, sizes);
  for (const work of works) {
    const environment = environmentOf(disk, `/tmp/map-${work.task}`, sizes);
    const directory = committer.makeAttemptDirectory(work);
    const report = await runMapTask(loaded, work, environment, directory);
    segments.push(...report.segments);
    if (job.kind === "map") committer.commitTask(work);
  }
  if (job.kind === "map") return committer.commitJob(works.length);
  for (let task = 0; task < sizes.partitions; task++) {
    const own = segments.filter(({ partition }) => partition === task);
    const work = { kind: "reduce", task, attempt: 0, segments: own } as const;
    const environment = environmentOf(disk, `/tmp/reduce-${task}`, sizes);
    const directory = committer.makeAttemptDirectory(work);
    await runReduceTask({ ...loaded, job }, work, environment, directory);
    committer.commitTask(work);
  }
  committer.commitJob(sizes.partitions);
}

async function mapWorks(job: Job, { splitBytes, partitions, ranges }: Sizes): Promise<MapWork[]> {
  const works: MapWork[] = [];
  for (const [source, { input }] of job.sources.entries()) {
    for (const split of await input.splits({ splitBytes })) {
      const work = {
        kind: "map",
        task: works.length,
        attempt: 0,
        source,
        split,
        partitions,
      } as const;
      works.push(ranges ? { ...work, ranges } : work);
    }
  }
  return works;
}

function environmentOf(
  disk: MemoryDisk,
  directory: string,
  { memoryBytes }: Sizes,
): TaskEnvironment {
  disk.makeDirectory(directory);
  const options = { maxRecordBytes: 1_000_000, compressSpills: false, maxBadRecords: 0 };
  return { disk, directory, memoryBytes, options };
}
