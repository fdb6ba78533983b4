/**
 * Restores a chain of parts in two passes. The first verifies every part and finds the runs that
 * later ones replace, so a corrupt backup leaves the target untouched. The second sends the data.
 */
import { JOB_ID_HEADER } from "../client/messages.ts";
import { nonAtomically } from "@quorate/runtime/errors/internal";
import { randomId } from "../broker.ts";
import type { LeaderLink } from "../client/leader-link.ts";
import { DEAD_LETTER_GROUP } from "../core/dead-letters.ts";
import { countOf, headerOf, markerBatch, placeBatch, splitBatches } from "../core/record-batch.ts";
import { temporaryNameOf } from "../core/restore.ts";
import { keyOf, type PartitionKey, splitKey } from "../core/state.ts";
import { QueueError } from "../queue-error.ts";
import { recordsOf } from "../records.ts";
import { type CapturedState, partitionsOf } from "./captured-state.ts";
import { awaitJobIdSupport, JobIdWriter, JOBS_PER_COMMAND } from "./job-id-writer.ts";
import { corruptPart, digestOf, type FirstRecord, readPart } from "./part-records.ts";
import { stateAfter, verifyState } from "./state-changes.ts";

/** Opens a part. It may be called more than once. */
export type OpenPart = () => AsyncIterable<Uint8Array>;

/** Consecutive batches of one partition within one part. */
interface Run {
  readonly key: PartitionKey;
  /** A later run replaces the batches from this offset on. */
  replacedFrom: number;
}

interface Plan {
  /** The state of the last part. */
  readonly state: CapturedState;
  /** The runs of all parts, in order. */
  readonly runs: readonly Run[];
  /** The offsets to restore in each partition. */
  readonly ranges: ReadonlyMap<PartitionKey, { readonly start: number; readonly end: number }>;
  readonly hasJobIds: boolean;
}

/** Size of one command, unless a single batch is larger. */
const COMMAND_BYTES = 1_024 * 1_024;
const MAX_POSITIONS_IN_FLIGHT = 32;
/** Producer ID of the transaction marker that pads a partition's end. No real producer has it. */
const MARKER_PRODUCER = 0;

export async function importParts(
  link: LeaderLink,
  parts: readonly OpenPart[],
): Promise<Record<string, number>> {
  const plan = await planImport(parts);
  const used = await findUsedTopic(link);
  if (used !== undefined) {
    const message = `cannot restore into a queue that is not empty: "${used}" has had messages; stop the publishers, and restore into new nodes or delete that topic`;
    throw new QueueError("not-empty", message);
  }
  if (plan.hasJobIds) await awaitJobIdSupport(link);
  return nonAtomically(() => importPlanned(link, parts, plan));
}

async function importPlanned(
  link: LeaderLink,
  parts: readonly OpenPart[],
  plan: Plan,
): Promise<Record<string, number>> {
  const { topics, groups } = plan.state;
  // New IDs keep a backup of the copy from continuing a backup of the original.
  const ids = new Map(topics.map(({ id }) => [id, randomId(link.options.random)]));
  const targetOf = (key: PartitionKey): PartitionKey => {
    const [id, index] = splitKey(key);
    return keyOf(ids.get(id) ?? id, index);
  };
  for (const topic of topics) {
    const id = ids.get(topic.id)!;
    const settings = {
      partitions: topic.partitions.length,
      maxMessageBytes: topic.maxMessageBytes,
    };
    await link.call("createTopic", { ...settings, id, name: temporaryNameOf(id) });
  }
  const messages = await importMessages(link, parts, plan, targetOf);
  await importPositions(link, plan.state, targetOf);
  const finished = topics.map(({ id, name, retention, kafkaConfigs }) => ({
    id: ids.get(id)!,
    name,
    retention,
    kafkaConfigs: kafkaConfigs && new Map(kafkaConfigs),
  }));
  await link.call("finishRestore", { topics: finished });
  const visible = groups.filter(({ name }) => name !== DEAD_LETTER_GROUP);
  const positions = visible.flatMap((group) => group.positions);
  const jobs = positions.reduce((sum, position) => sum + position.jobs.length, 0);
  return { topics: topics.length, messages, groups: visible.length, jobs };
}

async function planImport(parts: readonly OpenPart[]): Promise<Plan> {
  let state: CapturedState | undefined;
  let hasJobIds = false;
  let first: FirstRecord | undefined;
  const runs: (Run & { readonly offset: number })[] = [];
  const starts = new Map<PartitionKey, number>();
  for (const [index, open] of parts.entries()) {
    let isFirst = true;
    for await (const record of readPart(open())) {
      if (isFirst !== "continues" in record) throw corruptPart("its records are out of order");
      isFirst = false;
      if ("continues" in record) {
        if (record.continues !== (state ? digestOf(state) : null))
          throw corruptPart(`part ${index + 1} does not continue the parts before it`);
        state = stateAfter(state, record);
        first = record;
      } else if (record.type === "run") {
        runs.push({ key: record.key, offset: record.offset, replacedFrom: Infinity });
      } else {
        const key = runs.at(-1)?.key;
        if (key === undefined) throw corruptPart("its records are out of order");
        if (record.type === "batches") {
          const batches = splitBatches(record.batches);
          hasJobIds ||= batches.some((batch) => batch.includes(JOB_ID_HEADER));
        } else starts.set(key, Math.max(record.offset, starts.get(key) ?? 0));
      }
    }
    if (isFirst) throw corruptPart(`part ${index + 1} is empty`);
  }
  if (!state) throw corruptPart("the backup has no parts");
  verifyState(state, first);

  // Each run is valid up to the lowest offset at which a later run of its partition starts.
  const lowest = new Map<PartitionKey, number>();
  for (const run of runs.toReversed()) {
    run.replacedFrom = lowest.get(run.key) ?? Infinity;
    lowest.set(run.key, Math.min(run.offset, run.replacedFrom));
  }
  const ranges = [...partitionsOf(state)].map(
    ([key, { start, end }]) =>
      [key, { start: Math.max(start, starts.get(key) ?? 0), end }] as const,
  );
  return { state, runs, ranges: new Map(ranges), hasJobIds };
}

/** Returns the name of a topic that has or had messages. */
export async function findUsedTopic(link: LeaderLink): Promise<string | undefined> {
  const topics = await link.call("topics", {});
  return topics.find(({ offsets }) => offsets.some(({ end }) => end > 0))?.name;
}

/** Returns the number of messages. */
async function importMessages(
  link: LeaderLink,
  parts: readonly OpenPart[],
  { state, runs, ranges }: Plan,
  targetOf: (key: PartitionKey) => PartitionKey,
): Promise<number> {
  const jobIds = new Map(
    state.topics.map((topic) => [topic.id, new JobIdWriter(link, state, topic)]),
  );
  const writers = new Map(
    [...ranges].map(([key, range]) => [
      key,
      new PartitionWriter(link, targetOf(key), range, jobIds.get(splitKey(key)[0])!),
    ]),
  );
  let runIndex = -1;
  // Undefined in the run of a topic that was deleted before the last part.
  let writer: PartitionWriter | undefined;
  for (const open of parts) {
    for await (const record of readPart(open())) {
      if (record.type === "run") {
        await writer?.flush();
        writer = writers.get(record.key);
        runIndex++;
      } else if (record.type === "batches") {
        await writer?.add(splitBatches(record.batches), runs[runIndex]!.replacedFrom);
      }
    }
  }
  let messages = 0;
  for (const each of writers.values()) messages += await each.finish();
  return messages;
}

/** Sends the batches of one partition in order, combined into commands. */
class PartitionWriter {
  readonly #link: LeaderLink;
  readonly #key: PartitionKey;
  readonly #range: { readonly start: number; readonly end: number };
  readonly #jobIds: JobIdWriter;
  readonly #pending: Buffer[] = [];
  #pendingBytes = 0;
  /** The partition's end in the target, and its end once the pending batches are sent. */
  #sentEnd = 0;
  #end = 0;
  #messages = 0;

  constructor(
    link: LeaderLink,
    key: PartitionKey,
    range: { readonly start: number; readonly end: number },
    jobIds: JobIdWriter,
  ) {
    this.#link = link;
    this.#key = key;
    this.#range = range;
    this.#jobIds = jobIds;
  }

  async add(batches: readonly Buffer[], replacedFrom: number): Promise<void> {
    const { start } = this.#range;
    for (const batch of batches) {
      const { offset, span } = headerOf(batch);
      if (offset + span <= start || offset + span > replacedFrom) continue;
      if (this.#pendingBytes + batch.length > COMMAND_BYTES) await this.flush();
      this.#pending.push(batch);
      this.#pendingBytes += batch.length;
      this.#end = offset + span;
      this.#messages +=
        offset >= start
          ? countOf(batch)
          : recordsOf(batch).filter((record) => record.offset >= start).length;
    }
  }

  async flush(): Promise<void> {
    if (this.#end === this.#sentEnd) return;
    const batches = Buffer.concat(this.#pending);
    const command = { key: this.#key, from: this.#sentEnd, end: this.#end, batches };
    await this.#link.call("restoreBatches", command);
    await this.#jobIds.write(this.#key, this.#pending.splice(0), this.#range.start);
    this.#pendingBytes = 0;
    this.#sentEnd = this.#end;
  }

  /** Sets the partition's start and end, and returns the number of its messages. */
  async finish(): Promise<number> {
    const { start, end } = this.#range;
    await this.flush();
    if (Math.max(this.#end, start) < end) {
      // Kafka clients reach the end of a partition only through a batch at its last offset.
      const marker = markerBatch(MARKER_PRODUCER, 0, true, 0);
      placeBatch(marker, 0, end - 1);
      this.#pending.push(marker);
    }
    this.#end = end;
    await this.flush();
    if (start > 0) await this.#link.call("dropBefore", { key: this.#key, offset: start });
    return this.#messages;
  }
}

async function importPositions(
  link: LeaderLink,
  { topics, groups }: CapturedState,
  targetOf: (key: PartitionKey) => PartitionKey,
): Promise<void> {
  const calls: (() => Promise<void>)[] = [];
  const send = (): Promise<unknown> => Promise.all(calls.splice(0).map((call) => call()));
  for (const { id, partitions } of topics) {
    for (const [index, { replaced: ranges }] of partitions.entries())
      if (ranges) await link.call("restoreReplaced", { key: targetOf(keyOf(id, index)), ranges });
  }
  const names = new Map(topics.map(({ id, name }) => [id, name]));
  for (const { name: group, protocolType, jobTopics, orderedTopics, positions } of groups) {
    for (const { key, jobs, ...progress } of positions) {
      const topic = names.get(splitKey(key)[0]) ?? "";
      const jobsOf = protocolType === "worker" || jobTopics?.includes(topic) ? topic : undefined;
      const isOrdered = orderedTopics?.includes(topic);
      const position = { ...progress, group, protocolType, key: targetOf(key), jobsOf, isOrdered };
      calls.push(async () => {
        for (let at = 0; at === 0 || at < jobs.length; at += JOBS_PER_COMMAND) {
          const some = jobs.slice(at, at + JOBS_PER_COMMAND);
          const states = new Map(some.map(([jobOffset, ...job]) => [jobOffset, job]));
          await link.call("restorePosition", { ...position, jobs: states });
        }
      });
      if (calls.length === MAX_POSITIONS_IN_FLIGHT) await send();
    }
  }
  await send();
}
