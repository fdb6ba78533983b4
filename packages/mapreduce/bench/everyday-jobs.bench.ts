/**
 * Jobs as users write them, next to DuckDB and a plain single-threaded script that read the same
 * files. `QUORATE_BENCH_SCALE` multiplies the size of the input.
 */
import {
  type Bench,
  type BenchOptions,
  defineBench,
  measured,
  median,
  type Row,
  type Run,
} from "@quorate/bench";
import { measureSide, type Side } from "./processes.ts";
import { checkSameRows, type ResultRow } from "./same-rows.ts";
import { type Tables, tablesAt } from "./tables.ts";
import { inputScale, SHAPE_WORKLOADS, type Workload, WORKLOADS } from "./workloads.ts";

const SCRIPT = "plain script";
/** The goals for the geometric means, as multiples of the script's time. */
const MAX_CPU_RATIO = 1.2;
const MAX_WALL_RATIO = 1;

const bench: Bench = defineBench(async (options) => {
  const scale = inputScale(options.quick);
  let tables: Promise<Tables> | undefined;
  const results: WorkloadRows[] = [];
  for (const workload of [...WORKLOADS, ...SHAPE_WORKLOADS]) {
    results.push(await measureWorkload(options, workload, () => (tables ??= tablesAt(scale))));
  }
  const queries = results.slice(0, WORKLOADS.length);
  return [
    ...results.flatMap(({ cpu, wall, memory }) => [cpu, wall, memory]),
    meanRatio(
      "CPU time on 1 thread",
      queries.map(({ cpu }) => cpu),
      MAX_CPU_RATIO,
    ),
    meanRatio(
      "wall time on 2 threads",
      queries.map(({ wall }) => wall),
      MAX_WALL_RATIO,
    ),
  ];
});
export default bench;

/** A row is undefined if its case did not run. */
type WorkloadRows = Readonly<Record<"cpu" | "wall" | "memory", Row | undefined>>;

/** Measures a workload, and compares the result of every run with DuckDB's. */
async function measureWorkload(
  options: BenchOptions,
  { title, program, key, ...parameters }: Workload,
  tables: () => Promise<Tables>,
): Promise<WorkloadRows> {
  const name = `everyday job: ${title}`;
  const peaks: Record<Side, number[]> = { quorate: [], script: [], duckdb: [] };
  let expected: readonly ResultRow[] | undefined;
  const run =
    (side: Side, threads: 1 | 2): Run =>
    async () => {
      const workload = { ...parameters, ...(await tables()) };
      expected ??= (await measureSide("duckdb", program, workload, 2)).rows;
      const result = await measureSide(side, program, workload, threads);
      checkSameRows(`${title}: ${side}`, result.rows, expected, key);
      if (threads === 1) return { value: result.cpuSeconds };
      peaks[side].push(result.rssMegabytes);
      return { value: result.seconds };
    };
  const measure = (figure: string, threads: 1 | 2): Promise<Row | undefined> =>
    measured(options, {
      case: `${name}, ${figure}`,
      unit: "s",
      ours: run("quorate", threads),
      peers: { [SCRIPT]: run("script", threads), DuckDB: run("duckdb", threads) },
    });
  // The same programs run on two threads, so a quick run need not start them twice.
  const cpu = options.quick ? undefined : await measure("CPU time on 1 thread", 1);
  const wall = await measure("wall time on 2 threads", 2);
  const memory = wall && {
    case: `${name}, peak RSS on 2 threads`,
    unit: "MB",
    value: median(peaks.quorate),
    peers: { [SCRIPT]: median(peaks.script), DuckDB: median(peaks.duckdb) },
  };
  return { cpu, wall, memory };
}

/** The geometric mean of our time divided by the script's, if all workloads were measured. */
function meanRatio(
  figure: string,
  rows: readonly (Row | undefined)[],
  goal: number,
): Row | undefined {
  if (!rows.every((row) => row !== undefined)) return undefined;
  const product = rows.reduce((total, row) => (total * row.value) / row.peers[SCRIPT]!, 1);
  const value = product ** (1 / rows.length);
  const name = `everyday jobs, ${figure} relative to the script, geometric mean`;
  return { case: name, unit: "ratio", value, peers: {}, goal, met: value <= goal };
}
