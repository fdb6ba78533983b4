import { mkdtemp, rm } from "node:fs/promises";
import { readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { spawnSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import { defineBench, measured } from "@quorate/bench";
import { createPipeline, fileCheckpoints, fromArray, MemorySink } from "../src/index.ts";
import type { StoredLayer } from "../src/core/state/layer.ts";
import { Job } from "../src/job/job.ts";
import { lmdbState } from "../src/lmdb.ts";
import { v8Codec } from "../src/checkpoint/v8-codec.ts";

const VALUE_BYTES = 1_000;
const SHARE_IN_MEMORY = 0.1;
const BATCH = 1_024;
/** Number of updates between two checkpoints. */
const INTERVAL_UPDATES = 100_000;

/** `cold` is like `disk`, but deletes the LMDB file before the recovery. */
type Mode = "disk" | "memory" | "cold";
interface Measurements {
  /** Millions of updates per second of CPU time. */
  readonly updates: number;
  /** Peak private memory, which excludes memory-mapped files. */
  readonly peakMb: number;
  readonly recoveryS: number;
}

/**
 * Compares 1 GB of keyed state (100 MB with --runs 1) on LMDB, with 10% of the rows in memory,
 * against the same state entirely in memory. Measures random updates with file checkpoints, and
 * recovery from the LMDB file and from the checkpoint. Each case runs in its own process.
 */
export default defineBench(async (options) => {
  const fullKeys = options.runs === 1 ? 100_000 : 1_000_000;
  const keys = options.quick ? 2_000 : fullKeys;
  const size = `${(keys * VALUE_BYTES) / 1e9} GB`;
  const once = { ...options, runs: 1 };
  const results = new Map<Mode, Measurements>();
  const resultOf = (mode: Mode): Measurements => {
    const result = results.get(mode) ?? measureInChildProcess(mode, keys);
    results.set(mode, result);
    return result;
  };
  return [
    await measured(once, {
      case: `updates of ${size} of state on LMDB, 10% of rows in memory`,
      unit: "M updates/s",
      ours: async () => ({ value: resultOf("disk").updates }),
      peers: { "all in memory": async () => ({ value: resultOf("memory").updates }) },
      goal: ({ ours, peers }) => {
        const goal = (peers["all in memory"] ?? 0) / 6;
        return { goal, met: ours >= goal };
      },
    }),
    await measured(once, {
      case: `peak memory, ${size} of state on LMDB`,
      unit: "MB",
      ours: async () => ({ value: resultOf("disk").peakMb }),
      peers: { "all in memory": async () => ({ value: resultOf("memory").peakMb }) },
      goal: ({ ours, peers }) => {
        const goal = (peers["all in memory"] ?? 0) / 2;
        return { goal, met: ours <= goal };
      },
    }),
    await measured(once, {
      case: `recovery of ${size} from the LMDB file, CPU time`,
      unit: "s",
      ours: async () => ({ value: resultOf("disk").recoveryS }),
      peers: {
        "LMDB rebuilt from the checkpoint": async () => ({ value: resultOf("cold").recoveryS }),
        "all in memory": async () => ({ value: resultOf("memory").recoveryS }),
      },
      goal: ({ ours }) => ({ goal: 0.5, met: ours <= 0.5 }),
    }),
  ];
});

function measureInChildProcess(mode: Mode, keys: number): Measurements {
  const loader = ["--expose-gc", "--conditions=@quorate/source"];
  const { stdout, status } = spawnSync(
    process.execPath,
    [...loader, fileURLToPath(import.meta.url), mode, String(keys)],
    { encoding: "utf8", stdio: ["ignore", "pipe", "inherit"] },
  );
  if (status !== 0) throw new Error(`the process exited with status ${status}`);
  return JSON.parse(stdout) as Measurements;
}

async function measure(mode: Mode, keys: number): Promise<Measurements> {
  const dir = await mkdtemp(join(tmpdir(), "quorate-stream-lmdb-"));
  try {
    const store = fileCheckpoints({ directory: join(dir, "checkpoints") });
    const directory = join(dir, "state");
    let job = createJob([], mode, directory, keys);
    const transactions = new Map();
    let id = 0;
    let random = 1;
    let updates = 0;
    let usedMs = 0;
    const runUpdates = async (count: number, next: (at: number) => number): Promise<void> => {
      for (let from = 0; from < count; from += INTERVAL_UPDATES) {
        const before = process.cpuUsage();
        updateKeys(job, Math.min(INTERVAL_UPDATES, count - from), (at) => next(from + at));
        const layer = job.checkpoint(++id);
        await store.save({ id, base: id > 1 ? id - 1 : undefined, layers: [layer], transactions });
        job.kept();
        while (job.encode());
        usedMs += cpuMs(before);
        updates += Math.min(INTERVAL_UPDATES, count - from);
      }
    };
    await runUpdates(keys, (at) => at);
    updates = 0;
    usedMs = 0;
    await runUpdates(keys / 2, () => {
      random = (Math.imul(random, 1_103_515_245) + 12_345) >>> 0;
      return random % keys;
    });
    const updatesPerS = updates / usedMs / 1_000;
    await job.close();
    if (mode === "cold") await rm(directory, { recursive: true });
    const peakMb = peakPrivateMb();
    const before = process.cpuUsage();
    const latest = mode === "memory" ? await store.latest() : await store.open?.(false);
    job = createJob(latest?.layers ?? [], mode, directory, keys);
    await job.restored();
    const recoveryS = cpuMs(before) / 1_000;
    await job.close();
    return { updates: updatesPerS, peakMb, recoveryS };
  } finally {
    await rm(dir, { recursive: true });
  }
}

let peak = 0;
function sampleMemory(): void {
  const status = readFileSync("/proc/self/status", "utf8");
  peak = Math.max(peak, Number(/RssAnon:\s+(\d+)/.exec(status)?.[1] ?? 0) / 1_024);
}

function peakPrivateMb(): number {
  sampleMemory();
  return Math.round(peak);
}

function cpuMs(since: NodeJS.CpuUsage): number {
  const { user, system } = process.cpuUsage(since);
  return (user + system) / 1_000;
}

function createJob(
  restored: readonly StoredLayer[],
  mode: Mode,
  directory: string,
  keys: number,
): Job {
  const pipeline = createPipeline();
  pipeline
    .from(fromArray<number>([]))
    .named("keys")
    .keyBy((key) => key)
    .process<never>((context) => {
      const value = context.state.value<{ sum: number; bytes: Uint8Array }>("value");
      return {
        onRecord(key) {
          const { sum, bytes } = value.get() ?? { sum: 0, bytes: new Uint8Array(VALUE_BYTES) };
          value.set({ sum: sum + key, bytes });
        },
      };
    })
    .named("values")
    .to(new MemorySink<never>(), "sink");
  const maxRowsInMemory = keys * SHARE_IN_MEMORY;
  return new Job(pipeline.graph, {
    codec: v8Codec,
    keyGroups: 128,
    nowMs: 0,
    restored,
    state: mode === "memory" ? undefined : lmdbState({ directory, maxRowsInMemory }),
  });
}

function updateKeys(job: Job, count: number, next: (at: number) => number): void {
  const source = job.sources.get("keys");
  for (let from = 0; from < count; from += BATCH) {
    const length = Math.min(BATCH, count - from);
    const records = Array.from({ length }, (_, at) => next(from + at));
    source?.push({ records, position: from + length });
  }
  sampleMemory();
}

const [, program, mode, keys] = process.argv;
if (program === fileURLToPath(import.meta.url) && mode && keys) {
  process.stdout.write(JSON.stringify(await measure(mode as Mode, Number(keys))));
}
