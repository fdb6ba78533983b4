import { defineBench, measured, type Row, type Run, type Sample } from "@quorate/bench";
import { type Fields, JsonFields } from "@quorate/records";
import type { RecordBatch } from "@quorate/records/internal";
import type { NexmarkEvent } from "../nexmark/events.ts";
import { NexmarkGenerator } from "../nexmark/generator.ts";
import { q0 } from "../nexmark/queries/q0.ts";
import { q1 } from "../nexmark/queries/q1.ts";
import { q2 } from "../nexmark/queries/q2.ts";
import { q3 } from "../nexmark/queries/q3.ts";
import { q4 } from "../nexmark/queries/q4.ts";
import { q5 } from "../nexmark/queries/q5.ts";
import { q7 } from "../nexmark/queries/q7.ts";
import { q8 } from "../nexmark/queries/q8.ts";
import { q9 } from "../nexmark/queries/q9.ts";
import { q11 } from "../nexmark/queries/q11.ts";
import { q18 } from "../nexmark/queries/q18.ts";
import {
  boundedDisorder,
  createPipeline,
  type DataStream,
  fromArray,
  MemorySink,
} from "../src/index.ts";
import { Job } from "../src/job/job.ts";
import { v8Codec } from "../src/checkpoint/v8-codec.ts";

/** A running job that accepts batches until it is ended. */
interface RunningJob {
  push(events: readonly NexmarkEvent[]): void;
  checkpoint(): void;
  end(): void;
}

interface Query {
  readonly name: string;
  readonly goal: number;
  /** Millions of events per second and core, as published by nexmark-flink. */
  readonly flink?: number;
  /** The fields that the query's SQL reads, in addition to each event's kind and time. */
  readonly fields: string;
  readonly start: () => RunningJob;
}

const BATCH = 1_024;
const BATCHES = 480;
const JSON_BATCHES = 240;
/** The default checkpoint interval. A shorter run takes one checkpoint, at its largest state. */
const CHECKPOINT_EVERY_MS = 10_000;
const WATERMARK_EVERY_MS = 100;
const FLINK = "Flink (published, per core, with serialization)";

const queries: readonly Query[] = [
  {
    name: "q0, pass-through",
    goal: 5,
    flink: 0.378,
    fields: "auction bidder price extra",
    start: () => startJob(q0),
  },
  {
    name: "q1, currency",
    goal: 4,
    fields: "auction bidder price extra",
    start: () => startJob(q1),
  },
  { name: "q2, selection", goal: 5, fields: "auction price", start: () => startJob(q2) },
  {
    name: "q3, local items",
    goal: 0.8,
    flink: 0.15,
    fields: "id name city state seller category",
    start: () => startJob(q3),
  },
  {
    name: "q4, category prices",
    goal: 0.3,
    flink: 0.03,
    fields: "id expiresMs category auction price",
    start: () => startJob(q4),
  },
  { name: "q5, hot items", goal: 0.3, flink: 0.075, fields: "auction", start: () => startJob(q5) },
  {
    name: "q7, highest bid",
    goal: 0.5,
    flink: 0.023,
    fields: "auction bidder price extra",
    start: () => startJob(q7),
  },
  {
    name: "q8, new sellers",
    goal: 0.8,
    flink: 0.16,
    fields: "id name seller",
    start: () => startJob(q8),
  },
  {
    name: "q9, winning bids",
    goal: 0.2,
    flink: 0.014,
    fields:
      "id itemName description initialBid reserve expiresMs seller category extra auction bidder price",
    start: () => startJob(q9),
  },
  {
    name: "q11, user sessions",
    goal: 0.4,
    flink: 0.04,
    fields: "bidder",
    start: () => startJob(q11),
  },
  {
    name: "q18, last bid",
    goal: 0.5,
    flink: 0.05,
    fields: "auction bidder price channel url extra",
    start: () => startJob(q18),
  },
];

/**
 * Runs Nexmark in memory on one thread with checkpoints, at 10,000 events per second of event time.
 * Results are in millions of events per second of CPU time, which excludes other load. All queries
 * share one process, as in a service with many pipelines. Flink's figures are published ones and
 * are not measured here.
 */
export default defineBench(async (options) => {
  const inMemory = generateBatches(new NexmarkGenerator(), options.quick ? 2 : BATCHES);
  const lines = inMemory.slice(0, JSON_BATCHES).map(encodeLines);
  const rows: (Row | undefined)[] = [];
  for (const { name, goal, flink, fields, start } of queries) {
    const peers: Record<string, Run> = {};
    if (flink !== undefined) peers[FLINK] = async () => ({ value: flink });
    rows.push(
      await measured(options, {
        case: `Nexmark ${name}`,
        unit: "M/s",
        ours: async () => measureThroughput(start(), inMemory, (events) => events),
        peers,
        goal: ({ ours }) => ({ goal, met: ours >= goal }),
      }),
      await measured(options, {
        case: `Nexmark ${name}, from JSON bytes`,
        unit: "M/s",
        ours: async () => measureThroughput(start(), lines, fieldsDecoder(fields)),
        peers: {
          ...peers,
          "JSON.parse of each line": async () => measureThroughput(start(), lines, parseLines),
        },
        ...(flink && { goal: ({ ours }) => ({ goal: 2 * flink, met: ours >= 2 * flink }) }),
      }),
    );
  }
  return rows;
});

function generateBatches(
  generator: NexmarkGenerator,
  count: number,
): readonly (readonly NexmarkEvent[])[] {
  return Array.from({ length: count }, (_, at) => [
    ...generator.events(at * BATCH, (at + 1) * BATCH),
  ]);
}

/** Encodes the events as JSON lines. */
function encodeLines(events: readonly NexmarkEvent[]): RecordBatch {
  const texts = events.map((event) => JSON.stringify(event));
  const starts = new Uint32Array(texts.length);
  const ends = new Uint32Array(texts.length);
  for (const [index, { length }] of texts.entries()) {
    starts[index] = index === 0 ? 0 : ends[index - 1]! + 1;
    ends[index] = starts[index] + length;
  }
  const bytes = Buffer.from(`${texts.join("\n")}\n`);
  return { bytes, starts, ends, count: texts.length, offset: 0, line: 0 };
}

const TEXT_FIELDS: ReadonlySet<string> = new Set([
  "name",
  "city",
  "state",
  "itemName",
  "description",
  "channel",
  "url",
  "extra",
]);

function fieldsDecoder(names: string): (batch: RecordBatch) => readonly NexmarkEvent[] {
  const wanted = names
    .split(" ")
    .map((name) => [name, TEXT_FIELDS.has(name) ? "text?" : "number?"]);
  const fields = { kind: "text", dateTimeMs: "number", ...Object.fromEntries(wanted) } as Fields;
  const reader = new JsonFields(fields);
  return (batch) => {
    reader.use(batch);
    return Array.from(
      { length: batch.count },
      (_, index) => reader.row(index) as unknown as NexmarkEvent,
    );
  };
}

const decoder = new TextDecoder();

function parseLines({ bytes, starts, ends, count }: RecordBatch): readonly NexmarkEvent[] {
  return Array.from({ length: count }, (_, index) => {
    const text = decoder.decode(bytes.subarray(starts[index], ends[index]));
    return JSON.parse(text) as NexmarkEvent;
  });
}

function measureThroughput<Batch>(
  job: RunningJob,
  batches: readonly Batch[],
  eventsOf: (batch: Batch) => readonly NexmarkEvent[],
): Sample {
  const before = process.cpuUsage();
  let checkpointAtMs = CHECKPOINT_EVERY_MS;
  for (const batch of batches) {
    job.push(eventsOf(batch));
    if (cpuMs(before) < checkpointAtMs) continue;
    checkpointAtMs += CHECKPOINT_EVERY_MS;
    job.checkpoint();
  }
  job.checkpoint();
  job.end();
  return { value: (batches.length * BATCH) / cpuMs(before) / 1_000 };
}

function cpuMs(since: NodeJS.CpuUsage): number {
  const { user, system } = process.cpuUsage(since);
  return (user + system) / 1_000;
}

function startJob<Out>(query: (events: DataStream<NexmarkEvent>) => DataStream<Out>): RunningJob {
  const pipeline = createPipeline();
  const watermarks = boundedDisorder<NexmarkEvent>(({ dateTimeMs }) => dateTimeMs, 0, {
    everyMs: WATERMARK_EVERY_MS,
  });
  query(pipeline.from(fromArray<NexmarkEvent>([]), { watermarks }).named("events")).to(
    new MemorySink<Out>(),
    "results",
  );
  const job = new Job(pipeline.graph, { codec: v8Codec, keyGroups: 128, nowMs: 0 });
  const source = job.sources.get("events");
  const sink = job.sinks.get("results");
  if (!source || !sink) throw new Error("the pipeline has no such source or sink");
  const resume = (): void => {
    while (!sink.isEmpty || source.isBusy) {
      sink.drain();
      job.resume();
    }
  };
  let checkpoints = 0;
  let batches = 0;
  return {
    push(records) {
      job.push(source, { records, position: ++batches });
      resume();
    },
    checkpoint: () => void job.checkpoint(++checkpoints),
    end() {
      job.end(source);
      resume();
    },
  };
}
