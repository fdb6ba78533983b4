import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { defineBench, measured, type Sample } from "@quorate/bench";
import type { CheckpointStore } from "../src/index.ts";
import { createPipeline, fileCheckpoints, fromArray, MemorySink } from "../src/index.ts";
import type { CheckpointLayer } from "../src/core/state/layer.ts";
import { Job } from "../src/job/job.ts";
import { v8Codec } from "../src/checkpoint/v8-codec.ts";

const VALUE_BYTES = 1_000;
const INTERVAL_MS = 10_000;
/** The fraction of keys that change between two checkpoints. */
const CHANGED_SHARE = 0.01;
const BATCH = 1_024;

/**
 * Uses 1 GB of keyed state in memory (100 MB with --runs 1), of which 1% changes between two
 * file checkpoints. Measures the second checkpoint's CPU time as a share of a 10 s interval, the
 * recovery time of a new process, and the pauses in processing during the first checkpoint,
 * which encodes all rows.
 */
export default defineBench(async (options) => {
  const fullKeys = options.runs === 1 ? 100_000 : 1_000_000;
  const keys = options.quick ? 2_000 : fullKeys;
  const size = `${(keys * VALUE_BYTES) / 1e9} GB`;
  const once = { ...options, runs: 1 };
  const results = await measureState(keys);
  return [
    await measured(once, {
      case: `incremental checkpoint of ${size}, share of a 10 s interval`,
      unit: "%",
      ours: async () => results.checkpoint,
      peers: {},
      goal: ({ ours }) => ({ goal: 10, met: ours < 10 }),
    }),
    await measured(once, {
      case: `pauses during the first checkpoint of ${size}, p99, CPU time`,
      unit: "ms",
      ours: async () => results.pause,
      peers: {},
      goal: ({ ours }) => ({ goal: 10, met: ours <= 10 }),
    }),
    await measured(once, {
      case: `recovery of ${size}, CPU time`,
      unit: "s",
      ours: async () => results.recovery,
      peers: {},
      goal: ({ ours }) => ({ goal: 10, met: ours < 10 }),
    }),
  ];
});

interface Results {
  readonly pause: Sample;
  readonly checkpoint: Sample;
  readonly recovery: Sample;
}

async function measureState(keys: number): Promise<Results> {
  const directory = await mkdtemp(join(tmpdir(), "quorate-stream-state-"));
  try {
    const { pause, checkpoint } = await measureCheckpoints(fileCheckpoints({ directory }), keys);
    const before = process.cpuUsage();
    const latest = await fileCheckpoints({ directory }).latest();
    createJob(latest?.layers ?? []);
    return { pause, checkpoint, recovery: { value: cpuMs(before) / 1_000 } };
  } finally {
    await rm(directory, { recursive: true });
  }
}

async function measureCheckpoints(
  store: CheckpointStore,
  keys: number,
): Promise<Pick<Results, "pause" | "checkpoint">> {
  const job = createJob([]);
  const transactions = new Map();
  updateKeys(job, keys);
  const { layer: first, pause } = measureFirstCheckpoint(job);
  await store.save({ id: 1, base: undefined, layers: [first], transactions });
  updateKeys(job, keys * CHANGED_SHARE);
  const before = process.cpuUsage();
  const layer = job.checkpoint(2);
  await store.save({ id: 2, base: 1, layers: [layer], transactions });
  return { pause, checkpoint: { value: (100 * cpuMs(before)) / INTERVAL_MS } };
}

/** Takes the first checkpoint and times each step of its encoding. */
function measureFirstCheckpoint(job: Job): { layer: CheckpointLayer; pause: Sample } {
  const pausesMs: number[] = [];
  let before = process.cpuUsage();
  job.barrier(1);
  for (let hasMore = true; hasMore; hasMore = job.encode()) {
    pausesMs.push(cpuMs(before));
    before = process.cpuUsage();
  }
  const layer = job.takeLayer(1);
  if (!layer) throw new Error("the barrier did not reach the end of the pipeline");
  for (const sink of job.sinks.values()) sink.prepared();
  const sorted = pausesMs.sort((a, b) => a - b);
  const percentile = (share: number): number => sorted[Math.floor(sorted.length * share)] as number;
  return {
    layer,
    pause: { value: percentile(0.99), p50Ms: percentile(0.5), p99Ms: percentile(0.99) },
  };
}

function cpuMs(since: NodeJS.CpuUsage): number {
  const { user, system } = process.cpuUsage(since);
  return (user + system) / 1_000;
}

function createJob(restored: ConstructorParameters<typeof Job>[1]["restored"]): Job {
  const pipeline = createPipeline();
  pipeline
    .from(fromArray<number>([]))
    .named("keys")
    .keyBy((key) => key)
    .process<never>((context) => {
      const value = context.state.value<Uint8Array>("value");
      return { onRecord: (key) => value.set(new Uint8Array(VALUE_BYTES).fill(key)) };
    })
    .named("values")
    .to(new MemorySink<never>(), "sink");
  return new Job(pipeline.graph, {
    codec: v8Codec,
    keyGroups: 128,
    nowMs: 0,
    ...(restored && { restored }),
  });
}

function updateKeys(job: Job, keys: number): void {
  const source = job.sources.get("keys");
  for (let from = 0; from < keys; from += BATCH) {
    const length = Math.min(BATCH, keys - from);
    const records = Array.from({ length }, (_, at) => from + at);
    source?.push({ records, position: from + length });
  }
}
