/**
 * The everyday jobs with their input in SeaweedFS on the same machine, next to the same jobs on
 * local files. The requests are counted in a run of their own, through a proxy.
 */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import {
  type Bench,
  type BenchOptions,
  defineBench,
  measured,
  type Row,
  type Run,
} from "@quorate/bench";
import { putObject } from "@quorate/runtime/s3/internal";
import {
  createBucket,
  missing,
  s3Variables,
  startCountingProxy,
  startSeaweedfs,
} from "@quorate/test-kit/seaweedfs";
import { measureSide } from "./processes.ts";
import { checkSameRows, type ResultRow } from "./same-rows.ts";
import { type Tables, tablesAt } from "./tables.ts";
import { inputScale, type Workload, WORKLOADS } from "./workloads.ts";

type Server = Awaited<ReturnType<typeof startSeaweedfs>>;
type Stored = { readonly server: Server; readonly tables: Tables };

const bench: Bench = defineBench(async (options) => {
  if (missing) return [];
  let stored: Promise<Stored> | undefined;
  const store = (): Promise<Stored> => (stored ??= storeTables(inputScale(options.quick)));
  const rows: (Row | undefined)[] = [];
  try {
    for (const workload of options.quick ? WORKLOADS.slice(0, 2) : WORKLOADS) {
      rows.push(...(await measureWorkload(options, workload, store)));
    }
  } finally {
    await (await stored)?.server.stop();
  }
  return rows;
});
export default bench;

async function storeTables(scale: number): Promise<Stored> {
  const tables = await tablesAt(scale);
  const server = await startSeaweedfs();
  const bucket = await createBucket(server, "tables");
  for (const key of readdirSync(tables.directory).filter((name) => /\.(csv|parquet)$/.test(name))) {
    await putObject(bucket, key, readFileSync(join(tables.directory, key)));
  }
  return { server, tables };
}

/** Compares the result of every run with the one from local files. */
async function measureWorkload(
  options: BenchOptions,
  { title, program, key, ...parameters }: Workload,
  store: () => Promise<Stored>,
): Promise<(Row | undefined)[]> {
  let expected: readonly ResultRow[] | undefined;
  const local: Run = async () => {
    const result = await measureSide(
      "quorate",
      program,
      { ...parameters, ...(await store()).tables },
      2,
    );
    expected = result.rows;
    return { value: result.seconds };
  };
  const onS3 = async (port: number): ReturnType<Run> => {
    if (!expected) await local();
    const workload = { ...parameters, ...(await store()).tables, inputs: "s3://tables" };
    const result = await measureSide("quorate", program, workload, 2, s3Variables(port));
    checkSameRows(`${title} on S3`, result.rows, expected!, key);
    return { value: result.seconds };
  };
  const name = `on S3: ${title}`;
  const wall = await measured(options, {
    case: `${name}, wall time on 2 threads`,
    unit: "s",
    ours: async () => onS3((await store()).server.port),
    peers: { "local files": local },
  });
  if (!wall) return [];
  const proxy = await startCountingProxy((await store()).server);
  try {
    await onS3(proxy.port);
  } finally {
    await proxy.stop();
  }
  const { requests, bytes } = proxy.totals;
  return [
    wall,
    { case: `${name}, requests`, unit: "count", value: requests, peers: {} },
    { case: `${name}, downloaded`, unit: "MB", value: bytes / 1e6, peers: {} },
  ];
}
