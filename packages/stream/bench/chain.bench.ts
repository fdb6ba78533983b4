import { type BenchOptions, defineBench, measured, type Sample } from "@quorate/bench";
import { systemClock } from "@quorate/runtime";
import { filter, groupBy, map, mergeMap, Observable, scan } from "rxjs";
import {
  boundedDisorder,
  createPipeline,
  fromArray,
  MemorySink,
  noEventTime,
  tumbling,
} from "../src/index.ts";
import { Job } from "../src/job/job.ts";
import { v8Codec } from "../src/checkpoint/v8-codec.ts";

interface Bid {
  readonly auction: number;
  readonly price: number;
  readonly atMs: number;
}

const KEYS = 1_000;
const BATCH = 1_024;
const BATCHES = 4_000;
const bids: readonly Bid[] = Array.from({ length: BATCH * 8 }, (_, at) => ({
  auction: (at * 7_919) % KEYS,
  price: at % 1_000,
  atMs: 1_760_000_000_000 + at,
}));
const batches = Array.from({ length: 8 }, (_, at) => bids.slice(at * BATCH, (at + 1) * BATCH));

/**
 * Measures map, filter (half of the records pass), sum by key and a window on one subtask, with
 * records in memory. It uses CPU time, which excludes other load on the machine.
 */
export default defineBench(async (options) => [
  await measured(options, {
    case: "map, filter, keyed sum",
    unit: "M/s",
    ours: async () => measureThroughput(options, keyedSum()),
    peers: { rxjs: async () => measureThroughput(options, rxjsKeyedSum()) },
    limit: async () => measureThroughput(options, plainLoop()).value,
    goal: ({ ours: value, peers }) => {
      const goal = Math.max(20, 3 * peers["rxjs"]);
      return { goal, met: value >= goal };
    },
  }),
  await measured(options, {
    case: "map, filter, keyed sum, with timestamps",
    unit: "M/s",
    ours: async () =>
      measureThroughput(
        options,
        keyedSum(({ atMs }) => atMs),
      ),
    peers: { rxjs: async () => measureThroughput(options, rxjsKeyedSum()) },
  }),
  await measured(options, {
    case: "keyed sum in 1 s windows, one watermark per record",
    unit: "M/s",
    ours: async () => measureThroughput(options, windowedSum()),
    peers: {},
  }),
]);

function measureThroughput({ quick }: BenchOptions, push: (batch: readonly Bid[]) => void): Sample {
  const warmUp = quick ? 0 : 1_000;
  const count = quick ? 20 : BATCHES;
  for (let at = 0; at < warmUp; at++) push(batches[at % 8] as readonly Bid[]);
  const before = process.cpuUsage();
  for (let at = 0; at < count; at++) push(batches[at % 8] as readonly Bid[]);
  const { user, system } = process.cpuUsage(before);
  return { value: (count * BATCH) / (user + system) };
}

function keyedSum(timestampOf: (bid: Bid) => number = () => 0): (batch: readonly Bid[]) => void {
  const pipeline = createPipeline();
  pipeline
    .from(fromArray<Bid>([]), { watermarks: { ...noEventTime<Bid>(), timestampOf } })
    .named("bids")
    .map((bid) => ({ key: bid.auction, value: bid.price + 1 }))
    .filter(({ value }) => value % 2 === 0)
    .keyBy(({ key }) => key)
    .aggregate({
      create: () => 0,
      add: (sum, { value }) => (sum + value) | 0,
      result: (sum) => sum,
    })
    .filter((sum) => sum === -1)
    .to(new MemorySink<number>(), "sums");
  const job = new Job(pipeline.graph, {
    codec: v8Codec,
    keyGroups: 128,
    nowMs: 0,
    clock: systemClock,
  });
  return (batch) => pushAll(job, batch);
}

/** One record per millisecond, so each window has 1,000 records with distinct keys. */
function windowedSum(): (batch: readonly Bid[]) => void {
  let nowMs = 1_760_000_000_000;
  const pipeline = createPipeline();
  pipeline
    .from(fromArray<Bid>([]), { watermarks: boundedDisorder(() => nowMs++, 4_000) })
    .named("bids")
    .keyBy(({ auction }) => auction)
    .window(tumbling(1_000))
    .aggregate({ create: () => 0, add: (sum, { price }) => sum + price, result: (sum) => sum })
    .filter((sum) => sum === -1)
    .to(new MemorySink<number>(), "sums");
  const job = new Job(pipeline.graph, {
    codec: v8Codec,
    keyGroups: 128,
    nowMs: 0,
    clock: systemClock,
  });
  return (batch) => pushAll(job, batch);
}

function rxjsKeyedSum(): (batch: readonly Bid[]) => void {
  let push: (bid: Bid) => void = () => {};
  new Observable<Bid>((subscriber) => void (push = (bid) => subscriber.next(bid)))
    .pipe(
      map((bid) => ({ key: bid.auction, value: bid.price + 1 })),
      filter(({ value }) => value % 2 === 0),
      groupBy(({ key }) => key),
      mergeMap((group) => group.pipe(scan((sum, { value }) => (sum + value) | 0, 0))),
      filter((sum) => sum === -1),
    )
    .subscribe(() => {});
  return (batch) => {
    for (const bid of batch) push(bid);
  };
}

/** The same work as a plain loop. */
function plainLoop(): (batch: readonly Bid[]) => void {
  const sums = new Map<number, number>();
  return (batch) => {
    for (const bid of batch) {
      const value = bid.price + 1;
      if (value % 2 === 0) sums.set(bid.auction, ((sums.get(bid.auction) ?? 0) + value) | 0);
    }
  };
}

function pushAll(job: Job, records: readonly Bid[]): void {
  job.push(job.sources.get("bids")!, { records, position: undefined });
  // A busy machine can use up the time slice.
  while (job.resume());
}
