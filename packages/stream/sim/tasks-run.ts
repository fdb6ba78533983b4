import { integerBetween, pick, type Random } from "@quorate/runtime";
import assert from "node:assert/strict";
import { type ChunkCounts, cutEntries, EntryAssembler } from "../src/kafka-tasks/entry-chunks.ts";
import {
  eventsOf,
  type MessagePosition,
  messagesOf,
} from "../src/kafka-tasks/repartition-messages.ts";
import type { Sent } from "../src/kafka-tasks/repartition.ts";
import { edgeId, RECEIVED_ID, repartitioned } from "../src/kafka-tasks/repartitioned-graph.ts";
import type { SourceInput } from "../src/core/sources/source-input.ts";
import { type Change, changesOf, layersOf } from "../src/core/state/changelog.ts";
import { PIECES } from "../src/core/state/layer-encoding.ts";
import type { SplitLimits, StoredLayer } from "../src/core/state/layer.ts";
import type { Graph } from "../src/graph/graph.ts";
import { boundedDisorder, createPipeline, fromArray, MemorySink, tumbling } from "../src/index.ts";
import { Job } from "../src/job/job.ts";
import { v8Codec } from "../src/checkpoint/v8-codec.ts";
import { SPLITS } from "./split-limits.ts";

export const TASK_COVERAGE = [
  "crashes",
  "crashes with an idle input",
  "idle sources",
  "commits within a message",
  "parts of rows",
  "commits in chunks",
] as const;

interface Event {
  readonly side: (typeof SIDES)[number];
  readonly key: number;
  readonly atMs: number;
  readonly partition: number;
}

interface Task {
  readonly number: number;
  /** The probability that the task does a step when it is chosen. */
  speed: number;
  /** Undefined while the task is down. */
  job?: Job | undefined;
  /** The last message of each key in the order written, as after compaction. */
  readonly changelog: Map<string, Change>;
  readonly chunkCounts: ChunkCounts;
  /** The task's partition of the repartition topic. It has only committed messages. */
  readonly inbox: Buffer[];
}

const SIDES = ["left", "right"] as const;
const EVENTS = 150;
const BACKLOG_EVENTS = 20;
const END_MS = 100_000;
/** Each of the three stages needs a few commits of every task. */
const SETTLING_ROUNDS = 10;
const COUNT = { create: () => 0, add: (sum: number) => sum + 1, result: (sum: number) => sum };

/** One seed of `stream-tasks`. */
export class TasksRun {
  readonly coverage: Record<(typeof TASK_COVERAGE)[number], number> = {
    crashes: 0,
    "crashes with an idle input": 0,
    "idle sources": 0,
    "commits within a message": 0,
    "parts of rows": 0,
    "commits in chunks": 0,
  };
  readonly output: string[] = [];
  steps = 0;
  readonly #random: Random;
  readonly #graph: Graph;
  readonly #tasks: readonly Task[];
  readonly #events: Event[] = [];

  /** @param isLocal Whether the two inputs meet within each task, before any repartitioning. */
  constructor(random: Random, isLocal = false) {
    this.#random = random;
    this.#graph = isLocal ? localProgram() : program();
    this.#tasks = Array.from({ length: integerBetween(random, 2, 4) }, (_, number) => {
      return { number, speed: 1, changelog: new Map(), chunkCounts: new Map(), inbox: [] };
    });
  }

  all(): void {
    const random = this.#random;
    const partitions = { left: [0], right: [0] };
    let stepsPerEvent = 0;
    for (let atMs = 0; atMs < EVENTS; atMs++) {
      if (random.next() < 0.1) stepsPerEvent = pick(random, [0, 0, 3, 20]);
      if (random.next() < 0.03) this.#settle(pick(random, [["left"], ["right"], SIDES]));
      for (const side of SIDES) {
        if (random.next() > 0.1) continue;
        partitions[side] = this.#tasks.flatMap(({ number }) => (random.next() < 0.5 ? number : []));
      }
      for (const side of SIDES) {
        if (partitions[side].length === 0) continue;
        const partition = pick(random, partitions[side]);
        this.#events.push({ side, key: integerBetween(random, 0, 5), atMs, partition });
      }
      for (let step = 0; step < stepsPerEvent; step++) this.#step(pick(random, this.#tasks));
    }
    if (random.next() < 0.8) this.#crashWithIdleInput();
    this.#finish(300);
  }

  /** Runs only a downtime, after every partition has had a record. */
  downtime(): void {
    for (const { number: partition } of this.#tasks) {
      for (const side of SIDES) this.#events.push({ side, key: 0, atMs: 0, partition });
    }
    this.#crashWithIdleInput();
    this.#finish(0);
  }

  #finish(steps: number): void {
    const random = this.#random;
    this.#events.push({ side: "left", key: -1, atMs: END_MS, partition: 0 });
    for (let step = 0; step < steps; step++) this.#step(pick(random, this.#tasks));
    this.#settle(SIDES);
    assert(String(this.output.toSorted()) === String(this.#expected()), "the output differs");
  }

  /** While a task is down, its idle input gets a backlog, and the other input advances everywhere. */
  #crashWithIdleInput(): void {
    const random = this.#random;
    const idle = pick(random, SIDES);
    const active = idle === "left" ? "right" : "left";
    const crashed = pick(random, this.#tasks);
    this.#settle([idle]);
    this.#crash(crashed);
    this.coverage["crashes with an idle input"]++;
    for (let atMs = EVENTS; atMs < EVENTS + BACKLOG_EVENTS; atMs++) {
      const key = integerBetween(random, 0, 5);
      this.#events.push({ side: idle, key, atMs, partition: crashed.number });
      this.#events.push({ side: active, key, atMs, partition: atMs % this.#tasks.length });
    }
    for (const task of this.#tasks.filter((other) => other !== crashed)) {
      this.#read(task, active, Infinity, false);
      this.#commit(task);
    }
    crashed.speed = 1;
    crashed.job = this.#start(crashed);
    this.#read(crashed, pick(random, SIDES), Infinity, false);
    this.#receive(crashed, Infinity);
  }

  /** Lets all tasks catch up, without faults. The sources in `idle` then become idle. */
  #settle(idle: readonly Event["side"][]): void {
    for (let round = 0; round < SETTLING_ROUNDS; round++) {
      for (const task of this.#tasks) {
        task.job ??= this.#start(task);
        for (const side of SIDES) this.#read(task, side, Infinity, idle.includes(side));
        this.#receive(task, Infinity);
        this.#commit(task);
      }
    }
  }

  #step(task: Task): void {
    const random = this.#random;
    if (random.next() < 0.02) task.speed = pick(random, [0.05, 1, 1]);
    if (random.next() > task.speed) return;
    this.steps++;
    task.job ??= this.#start(task);
    // An idle source is waiting for records, so it gets them as soon as they are written.
    for (const side of SIDES) if (sourceOf(task, side).isIdle) this.#read(task, side, 1, false);
    const choice = random.next();
    if (choice < 0.4) {
      this.#read(task, pick(random, SIDES), integerBetween(random, 1, 20), random.next() < 0.5);
    } else if (choice < 0.7) this.#receive(task, integerBetween(random, 1, 40));
    else if (choice < 0.98) this.#commit(task);
    else this.#crash(task);
  }

  #crash(task: Task): void {
    this.coverage.crashes++;
    // The sinks' buffers stand for the open transaction.
    task.job = undefined;
    task.speed = 0.05;
  }

  #start({ number: task, changelog, chunkCounts }: Task): Job {
    const tasks = this.#tasks.length;
    const edges = this.#graph.flatMap(({ id, inputs }) =>
      inputs.flatMap(({ exchange }, input) => (exchange ? edgeId(id, input) : [])),
    );
    const link = { task, tasks, source: fromArray([]), sink: new MemorySink<Sent>() };
    chunkCounts.clear();
    const assembler = new EntryAssembler(chunkCounts);
    const entries = assembler.entriesOf([...changelog.values()]);
    assembler.checkComplete();
    for (const key of chunkCounts.keys()) assert(changelog.has(key), "chunks outlived their entry");
    const restored = layersOf(entries, v8Codec);
    return jobOf(
      repartitioned(this.#graph, new Set(edges), link, restored),
      restored,
      pick(this.#random.fork(`split ${this.steps}`), SPLITS),
    );
  }

  #read(task: Task, side: Event["side"], limit: number, mayGoIdle: boolean): void {
    const source = sourceOf(task, side);
    const own = this.#events.filter((one) => one.side === side && one.partition === task.number);
    const from = (source.positions.get("") as number | undefined) ?? 0;
    const records = own.slice(from, from + limit);
    const position = from + records.length;
    if (records.length > 0) task.job?.push(source, { records, position });
    if (mayGoIdle && position === own.length && !source.isIdle) {
      this.coverage["idle sources"]++;
      task.job?.push(source, { records: [], position, isIdle: true });
    }
  }

  /** Processes up to `limit` events from other tasks. */
  #receive(task: Task, limit: number): void {
    const source = sourceOf(task, RECEIVED_ID);
    const start = source.positions.get("") as MessagePosition | undefined;
    const messages = task.inbox.map((value, offset) => ({ key: null, value, offset }));
    const fetched = messages.slice(start?.offset ?? 0, (start?.offset ?? 0) + limit);
    const next = (start?.offset ?? 0) + fetched.length;
    const batch = eventsOf({ records: fetched, split: "", position: next }, start);
    const position = limit < batch.records.length ? batch.positionBefore?.(limit) : batch.position;
    task.job?.push(source, { records: batch.records.slice(0, limit), position });
  }

  #commit(task: Task): void {
    const job = task.job as Job;
    const position = sourceOf(task, RECEIVED_ID).positions.get("") as MessagePosition | undefined;
    if (position?.index) this.coverage["commits within a message"]++;
    const changes = changesOf(job.checkpoint(this.steps), v8Codec);
    const maxBytes = this.#random.fork(`chunks ${this.steps}`).next() < 0.1 ? 100 : Infinity;
    const { messages, onWritten } = cutEntries(changes, maxBytes, task.chunkCounts);
    for (const message of messages) {
      task.changelog.delete(message.key);
      if (message.value) task.changelog.set(message.key, message);
    }
    onWritten();
    if (maxBytes < Infinity) this.coverage["commits in chunks"]++;
    if (changes.some(({ key }) => key.includes("/part/"))) this.coverage["parts of rows"]++;
    assert(job.dropped().size === 0, "records were late");
    for (const [id, sink] of job.sinks) {
      if (id === "out") this.output.push(...(sink.drain() as string[]));
      else {
        for (const { partition, value } of messagesOf(sink.drain() as Sent[])) {
          this.#tasks[partition]?.inbox.push(value);
        }
      }
    }
  }

  #expected(): readonly string[] {
    const job = jobOf(this.#graph, []);
    for (const side of SIDES) {
      const records = this.#events.filter((one) => one.side === side && one.atMs < END_MS);
      const source = job.sources.get(side) as SourceInput<unknown>;
      job.push(source, { records, position: 0 });
      job.end(source);
    }
    const output = job.sinks.get("out")?.drain() as readonly string[];
    return output.toSorted();
  }
}

/** An outer join whose right side has changed its key once already, and a window by a third key. */
function program(): Graph {
  const pipeline = createPipeline();
  const watermarks = boundedDisorder(({ atMs }: Event) => atMs, 0);
  const keyed = (side: string) =>
    pipeline
      .from(fromArray<Event>([]), { watermarks })
      .named(side)
      .filter(({ key }) => key >= 0)
      .keyBy(({ key }) => key);
  const [left, right] = [keyed("left"), keyed("right")];
  const rekeyed = right.reduce((_, latest) => latest).keyBy(({ key }) => 5 - key);
  const pairs = left.intervalJoin(
    rekeyed,
    { fromMs: -10, toMs: 10, outer: "full" },
    (one, other) => {
      return `${one?.atMs}/${other?.atMs}`;
    },
  );
  const perDigit = pairs
    .keyBy((pair) => pair.slice(-1))
    .window(tumbling(20))
    .aggregate(COUNT, (sum, { key, startMs }) => `${key} from ${startMs}: ${sum}`);
  pairs.union(perDigit).to(new MemorySink<string>(), "out");
  return pipeline.checkedGraph();
}

/** A window over the union of both sides. */
function localProgram(): Graph {
  const pipeline = createPipeline();
  const watermarks = boundedDisorder(({ atMs }: Event) => atMs, 0);
  const from = (side: string) => pipeline.from(fromArray<Event>([]), { watermarks }).named(side);
  from("left")
    .union(from("right"))
    .named("local")
    .filter(({ key }) => key >= 0)
    .keyBy(({ key }) => key)
    .window(tumbling(5))
    .aggregate(COUNT, (sum, { key, startMs }) => `${key} from ${startMs}: ${sum}`)
    .to(new MemorySink<string>(), "out");
  return pipeline.checkedGraph();
}

function jobOf(graph: Graph, restored: readonly StoredLayer[], split?: SplitLimits): Job {
  return new Job(graph, {
    codec: v8Codec,
    keyGroups: 8,
    nowMs: 0,
    restored,
    sinkRecords: Infinity,
    isLogged: true,
    pieces: { ...PIECES, ...(split && { split }) },
  });
}

function sourceOf({ job }: Task, id: string): SourceInput<unknown> {
  return job?.sources.get(id) as SourceInput<unknown>;
}
