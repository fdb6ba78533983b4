import { spawnSync } from "node:child_process";
import {
  type Bench,
  defineBench,
  measured,
  median,
  reportMissingPeer,
  type Row,
  type Run,
} from "@quorate/bench";
import { randomRecords, zipfText } from "./corpus.ts";
import { type Measured, measureDuckDb, measureJob, measureShell } from "./processes.ts";

const MEMORY_BYTES = 512 * 2 ** 20;
const TWO = { workers: 2, partitions: 2, memoryBytes: MEMORY_BYTES };
const MAWK = `mawk '{ for (i = 1; i <= NF; i++) c[$i]++ } END { for (w in c) print w "\\t" c[w] }'`;

/** The peak memory of each run in MB, by side. */
type Peaks = Map<string, number[]>;

function recordPeak(
  peaks: Peaks,
  name: string,
  run: () => Promise<Measured>,
): () => Promise<Measured> {
  return async () => {
    const result = await run();
    peaks.set(name, [...(peaks.get(name) ?? []), result.rssMegabytes]);
    return result;
  };
}

function rate(megabytes: number, run: () => Promise<Measured>): Run {
  return async () => ({ value: megabytes / (await run()).seconds });
}

function time(run: () => Promise<Measured>): Run {
  return async () => ({ value: (await run()).seconds });
}

/** Reports the memory used by the runs of the preceding case. */
function peakRow(name: string, peaks: Peaks, goal: number): Row[] {
  const ours = peaks.get("ours");
  if (!ours) return [];
  const peers = [...peaks].filter(([side]) => side !== "ours");
  const value = median(ours);
  return [
    {
      case: `${name}, peak RSS`,
      unit: "MB",
      value,
      peers: Object.fromEntries(peers.map(([side, all]) => [side, median(all)])),
      goal,
      met: value <= goal,
    },
  ];
}

const bench: Bench = defineBench(async (options) => {
  const megabytes = options.quick ? 1 : 500;
  const words = zipfText(megabytes);
  const smallJobMegabytes = options.quick ? 1 : 50;
  const smallJob = zipfText(smallJobMegabytes);
  const counting: Peaks = new Map();
  const sorting: Peaks = new Map();
  const records = options.quick ? 10_000 : 5_000_000;
  const toSort = randomRecords(records);
  const [small, large] = options.quick ? [1, 2] : [100, 2_000];
  const count = (input: string, more: object = {}) =>
    measureJob("count-words", input, { ...TWO, ...more });
  const speedUp = async (input: string) => {
    const oneThread = await count(input, { workers: 1 });
    return { value: oneThread.seconds / (await count(input)).seconds };
  };
  const hasMawk = spawnSync("mawk", ["-W", "version"]).error === undefined;
  if (!hasMawk) reportMissingPeer("mawk", "not installed (apt-get install mawk)");
  const rssRatios: number[] = [];
  // The memory limit plus the 20% that a run may exceed it by.
  const maxRssMegabytes = (1.2 * MEMORY_BYTES) / 1e6;
  const rows: (Row | undefined)[] = [
    await measured(options, {
      case: `small job: word count of ${smallJobMegabytes} MB, 2 threads`,
      unit: "MB/s",
      ours: rate(smallJobMegabytes, () => count(smallJob)),
      peers: { "DuckDB, 2 threads": rate(smallJobMegabytes, () => measureDuckDb(smallJob)) },
      goal: ({ ours, peers }) => {
        const goal = 0.8 * peers["DuckDB, 2 threads"];
        return { goal, met: ours >= goal };
      },
    }),
    await measured(options, {
      case: `small job: word count of ${smallJobMegabytes} MB, from 1 thread to 2`,
      unit: "times as fast",
      ours: () => speedUp(smallJob),
    }),
    await measured<string>(options, {
      case: `word count of ${megabytes} MB, built-in mapper, 2 threads`,
      unit: "MB/s",
      ours: rate(
        megabytes,
        recordPeak(counting, "ours", () => count(words)),
      ),
      peers: {
        ...(hasMawk && {
          mawk: rate(
            megabytes,
            recordPeak(counting, "mawk", () => measureShell(`${MAWK} ${words} > $out`)),
          ),
        }),
        "GNU sort | uniq -c": rate(
          megabytes,
          recordPeak(counting, "GNU sort | uniq -c", () =>
            measureShell(`tr -s ' ' '\\n' < ${words} | sort --parallel=2 | uniq -c > $out`),
          ),
        ),
        "DuckDB, 2 threads": rate(
          megabytes,
          recordPeak(counting, "DuckDB, 2 threads", () => measureDuckDb(words)),
        ),
      },
      goal: ({ ours, peers }) => {
        const goal = Math.max(
          120,
          4 * (peers["mawk"] ?? 0),
          5 * peers["GNU sort | uniq -c"]!,
          peers["DuckDB, 2 threads"]!,
        );
        return { goal, met: ours >= goal };
      },
    }),
    ...peakRow("word count", counting, maxRssMegabytes),
    await measured(options, {
      case: `word count of ${megabytes} MB, user's function on strings, 2 threads`,
      unit: "MB/s",
      ours: rate(megabytes, () => measureJob("count-words-of-strings", words, TWO)),
      goal: ({ ours }) => ({ goal: 35, met: ours >= 35 }),
    }),
    await measured(options, {
      case: `external sort of ${records / 1e6} M records of 100 bytes within 512 MB, 2 threads`,
      unit: "s",
      ours: time(recordPeak(sorting, "ours", () => measureJob("sort-records", toSort, TWO))),
      peers: {
        "GNU sort, 2 threads": time(
          recordPeak(sorting, "GNU sort, 2 threads", () =>
            measureShell(`sort --parallel=2 -S 450M ${toSort} -o $out`),
          ),
        ),
      },
      goal: ({ ours, peers }) => {
        const goal = 1.2 * peers["GNU sort, 2 threads"];
        return { goal, met: ours <= goal };
      },
    }),
    ...peakRow("external sort", sorting, maxRssMegabytes),
    await measured(options, {
      case: "word count, from 1 thread to 2",
      unit: "times as fast",
      ours: () => speedUp(words),
      goal: ({ ours }) => ({ goal: 1.7, met: ours >= 1.7 }),
    }),
    await measured(options, {
      case: `word count, seconds per megabyte, ${large} MB to ${small} MB`,
      unit: "ratio",
      ours: async () => {
        const smallRun = await count(zipfText(small));
        const largeRun = await count(zipfText(large));
        rssRatios.push(largeRun.rssMegabytes / smallRun.rssMegabytes);
        return { value: largeRun.seconds / large / (smallRun.seconds / small) };
      },
      goal: ({ ours }) => ({ goal: 1.1, met: ours <= 1.1 }),
    }),
  ];
  if (rssRatios.length > 0) {
    const value = median(rssRatios);
    const name = `word count, peak RSS, ${large} MB to ${small} MB`;
    rows.push({ case: name, unit: "ratio", value, peers: {}, goal: 1.2, met: value <= 1.2 });
  }
  return rows;
});
export default bench;
