/** The everyday jobs. */
export interface Workload {
  readonly title: string;
  /** The name of the job, the script and the query in `programs`. */
  readonly program: string;
  readonly format: "csv" | "csv.gz" | "jsonl" | "log" | "parquet";
  readonly combines?: boolean;
  /** Whether the script, like the job, writes the result of each round to a file and reads it. */
  readonly storesRounds?: boolean;
  /** The columns that identify a row of the result. */
  readonly key: readonly string[];
}

const INDEX = { program: "inverted-index", format: "csv", key: ["word"] } as const;
export const WORKLOADS: readonly Workload[] = [
  { title: "Q1 on CSV", program: "q1", format: "csv", key: ["flag", "status"] },
  { title: "Q1 on JSON Lines", program: "q1", format: "jsonl", key: ["flag", "status"] },
  { title: "Q1 on Parquet", program: "q1", format: "parquet", key: ["flag", "status"] },
  { title: "Q3 on CSV", program: "q3", format: "csv", key: ["order"] },
  { title: "Q3 on Parquet", program: "q3", format: "parquet", key: ["order"] },
  { title: "Q6 on CSV", program: "q6", format: "csv", key: [] },
  { title: "Q6 on Parquet", program: "q6", format: "parquet", key: [] },
  { title: "whole JSON records", program: "by-mode", format: "jsonl", key: ["mode"] },
  { title: "log with a regular expression", program: "log", format: "log", key: ["path"] },
  { title: "inverted index without combine", ...INDEX },
  { title: "inverted index with combine", ...INDEX, combines: true },
  { title: "PageRank", program: "page-rank", format: "csv", key: ["page"] },
  {
    title: "PageRank with stored rounds",
    program: "page-rank",
    format: "csv",
    storesRounds: true,
    key: ["page"],
  },
];

/** Jobs that test the cost per file, per field and per partition. They read only local files. */
export const SHAPE_WORKLOADS: readonly Workload[] = [
  { title: "many small CSV files", program: "small-files", format: "csv", key: ["clerk"] },
  { title: "many small gzip files", program: "small-files", format: "csv.gz", key: ["clerk"] },
  { title: "wide JSON rows", program: "wide-rows", format: "jsonl", key: ["sensor"] },
  { title: "many partitions", program: "by-day", format: "csv", key: ["id"] },
];

const QUICK_SCALE = 0.01;

/** The size of the input, which `QUORATE_BENCH_SCALE` multiplies. */
export function inputScale(isQuick: boolean): number {
  const scale = isQuick ? QUICK_SCALE : Number(process.env["QUORATE_BENCH_SCALE"] ?? 1);
  if (!(scale > 0)) throw new RangeError("QUORATE_BENCH_SCALE must be a positive number");
  return scale;
}
