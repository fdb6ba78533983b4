import { gzipSync } from "node:zlib";
import { describe, expect, it } from "vitest";
import { filesSource, type FilesSourceOptions } from "../../../src/files.ts";
import {
  boundedDisorder,
  createPipeline,
  memoryCheckpoints,
  MemorySink,
  tumbling,
} from "../../../src/index.ts";
import { runSubtasks } from "../../run/in-one-thread.ts";
import { diskWith, lines } from "./reading.ts";

const DAYS = 3;
const ROWS = 240;
const WINDOW_MS = 10;

type Order = (times: readonly number[]) => readonly number[];
const newestFirst: Order = (times) => times.toReversed();
const ORDERS: Record<string, Order> = {
  "newest first": newestFirst,
  shuffled: (times) => times.map((_, at) => times[(100 + at * 77) % ROWS]!),
  "sorted for the first 4 KiB": (times) => [...times.slice(100), ...times.slice(0, 100)],
};

interface Case {
  readonly days?: number;
  readonly lineBytes?: number;
  readonly isCompressed?: boolean;
  readonly subtasks?: number;
  /** The run stops at this record and resumes from its checkpoint. */
  readonly stopAt?: number;
  /** The run stops once this many windows have been emitted. */
  readonly windows?: number;
  readonly options?: Partial<FilesSourceOptions<string>>;
}

/** Counts daily files in windows. `maxLeadMs` is the furthest that a record leads the results. */
async function count(order: Order, given: Case): Promise<{ counts: number[]; maxLeadMs: number }> {
  const { lineBytes = 100, isCompressed, subtasks = 1, stopAt, windows, options } = given;
  const files = Array.from({ length: given.days ?? DAYS }, (_, day) => {
    const times = order(Array.from({ length: ROWS }, (_row, at) => day * ROWS + at));
    const text = times.map((ms) => `${String(ms).padEnd(lineBytes)}\n`).join("");
    return [`day-${day}`, isCompressed ? gzipSync(text) : text] as const;
  });
  const fileSystem = await diskWith(Object.fromEntries(files));
  const sink = new MemorySink<number>();
  const checkpoints = memoryCheckpoints();
  const seen = { records: 0, windows: 0, maxLeadMs: 0 };
  for (let runs = stopAt ? 2 : 1; runs > 0; runs--) {
    const pipeline = createPipeline();
    const source = filesSource({ ...lines, ...options }, { fileSystem });
    pipeline
      .from(source, { watermarks: boundedDisorder(Number, 0) })
      .map((line) => {
        if (++seen.records === stopAt) void run.stop();
        seen.maxLeadMs = Math.max(seen.maxLeadMs, Number(line) - seen.windows * WINDOW_MS);
        return line;
      })
      .keyBy(() => "all")
      .window(tumbling(WINDOW_MS))
      .aggregate({ create: () => 0, add: (sum) => sum + 1, result: (sum) => sum })
      .named("counts")
      .map((sum) => (++seen.windows === windows && void run.stop(), sum))
      .to(sink, "sink");
    const run = runSubtasks(pipeline, subtasks, { checkpoints });
    expect(await run.done).toBe(runs === 2 || windows ? "stopped" : "finished");
  }
  return { counts: [...sink.committed], maxLeadMs: seen.maxLeadMs };
}

const full = (windows = (DAYS * ROWS) / WINDOW_MS): number[] => Array(windows).fill(WINDOW_MS);

describe.each(Object.entries(ORDERS))("no record is late in files that are %s", (_, order) => {
  it.each<[string, Case]>([
    ["and compressed", { isCompressed: true }],
    ["and read by several threads", { subtasks: 3 }],
    ["after a restart in the first", { stopAt: 50, options: { readBytes: 1_000 } }],
    ["after a restart in the last", { stopAt: 2 * ROWS + 50, options: { readBytes: 1_000 } }],
  ])("%s", async (_title, given) => {
    expect((await count(order, given)).counts).toEqual(full());
  });
});

it("a wrong timestamp in each sorted file does not keep the backlog in memory", async () => {
  const order: Order = (times) => [...times.slice(0, 5), -1e12, ...times.slice(5)];
  const { counts, maxLeadMs } = await count(order, {});
  expect(counts).toEqual(full());
  expect(maxLeadMs).toBeLessThan(ROWS + 2 * WINDOW_MS);
});

describe("files that are newest first", () => {
  it("need memory for one file, also if their records and the files are large", async () => {
    const { counts, maxLeadMs } = await count(newestFirst, { lineBytes: 5_000 });
    expect(counts).toEqual(full());
    expect(maxLeadMs).toBeLessThan(ROWS + 2 * WINDOW_MS);
  });

  it("lose no record if the directory has only one", async () => {
    expect((await count(newestFirst, { days: 1 })).counts).toEqual(full(ROWS / WINDOW_MS));
  });

  it("close their windows in a followed directory once they have been read", async () => {
    const windows = (DAYS * ROWS) / WINDOW_MS - 1;
    const options = { follow: true, pollMs: 1 };
    expect((await count(newestFirst, { windows, options })).counts).toEqual(full(windows));
  });
});
