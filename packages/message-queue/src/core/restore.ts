// The commands that restore a backup. `append` cannot do this: it assigns its own offsets, one
// batch at a time, and a backup has gaps where messages were compacted or aborted.
import { QueueError } from "../queue-error.ts";
import { headerOf, splitBatches } from "./record-batch.ts";
import { groupOf, type JobState, type PartitionKey, partitionOf, type Step } from "./state.ts";

interface RestoredBatches {
  readonly key: PartitionKey;
  /** The partition's end before and after this command. */
  readonly from: number;
  readonly end: number;
  /** Concatenated batches, each with its offset. */
  readonly batches: Buffer;
}

/** Stores batches at their original offsets. A duplicate of the command has no effect. */
export function restoreBatches(step: Step, { key, from, end, batches }: RestoredBatches): void {
  const partition = partitionOf(step.state, key);
  if (end <= (partition.restoredEnd ?? 0)) return;
  if (partition.end !== from) {
    const message = `another client published to "${partition.topic}" while it was being restored`;
    throw new QueueError("not-empty", message);
  }
  const split = splitBatches(batches).map((batch) => ({ batch, ...headerOf(batch) }));
  let next = from;
  for (const { offset, span } of split) {
    if (offset < next || offset + span > end)
      throw new QueueError("corrupt", `the restored batch at offset ${offset} is out of order`);
    next = offset + span;
  }
  for (const { batch, offset } of split) step.store(key, offset, batch);
  partition.end = end;
  partition.restoredEnd = end;
}

interface RestoredPosition {
  readonly group: string;
  readonly protocolType: string;
  readonly key: PartitionKey;
  readonly offset: number;
  readonly metadata: string;
  /** Added to the jobs that earlier commands restored. */
  readonly jobs: ReadonlyMap<number, JobState>;
}

/** Sets a position of a group that no member has joined yet. */
export function restorePosition({ state }: Step, restored: RestoredPosition): void {
  const { key, offset, metadata } = restored;
  partitionOf(state, key);
  const group = groupOf(state, restored.group);
  if (group.epoch > 0 || group.phase !== "Empty") {
    const name = JSON.stringify(restored.group);
    throw new QueueError("not-empty", `a member joined the group ${name} during the restore`);
  }
  group.protocolType = restored.protocolType;
  const position = group.positions.get(key) ?? { offset, metadata };
  for (const [jobOffset, job] of restored.jobs) (position.jobs ??= new Map()).set(jobOffset, job);
  group.positions.set(key, position);
}
