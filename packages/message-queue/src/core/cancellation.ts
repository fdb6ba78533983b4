// Cancels single jobs. A position remembers the offsets, so that the group skips a message that it
// reads later, and so that a repeated request gets the same result.
import { QueueError } from "../queue-error.ts";
import { releaseJobId } from "./job-ids.ts";
import { type GroupJob, leaseId } from "./job-leases.ts";
import { isDeferrable, isUnfinished } from "./job-reading.ts";
import { isReplaced } from "./replaced-ranges.ts";
import { type JobState, partitionOf, type Position, type Step } from "./state.ts";
import { hasJobsIn, workersOf } from "./worker-groups.ts";

/** Per group and partition. It is reached only while the group has not read the oldest of them. */
const MAX_CANCELLATIONS = 50_000;
/** Cancellations that are kept although the group has read their messages. */
const REMEMBERED_CANCELLATIONS = 2_000;

interface Cancellation extends GroupJob {
  /** The state with which the message becomes a job. */
  readonly job: JobState;
  /** The digest of the job's ID, if it has one. */
  readonly digest?: Buffer | undefined;
}

export function cancelJob(
  { state }: Step,
  { group: name, key, offset, job, digest }: Cancellation,
): "cancelled" | "running" | "finished" | "not-found" {
  const partition = partitionOf(state, key);
  const { positions, consumers } = workersOf(state, name, partition.topic);
  const position = positions.get(key) ?? { offset: partition.start, metadata: "" };
  if (isReplaced(partition, offset)) return "not-found";
  if (position.cancelled?.has(offset)) return "cancelled";
  if (offset >= partition.end || !isUnfinished(position, offset, job)) return "finished";
  const id = leaseId(key, offset);
  if ([...consumers.values()].some(({ leases }) => leases?.held.has(id))) return "running";
  forgetOldCancellations(position);
  if ((position.cancelled?.size ?? 0) >= MAX_CANCELLATIONS) {
    const message = `${MAX_CANCELLATIONS} cancelled jobs wait for a worker of the group to skip them`;
    throw new QueueError("too-many", message);
  }
  positions.set(key, position);
  position.jobs?.delete(offset);
  (position.cancelled ??= new Map()).set(offset, isDeferrable(job));
  const isWanted = [...state.groups.values()].some(
    (group) => hasJobsIn(state, group, key) && isUnfinished(group.positions.get(key), offset, job),
  );
  if (digest && !isWanted) releaseJobId(state, key, offset, digest);
  return "cancelled";
}

function forgetOldCancellations({ cancelled, offset: next }: Position): void {
  if (!cancelled) return;
  for (const offset of cancelled.keys()) {
    if (offset >= next || cancelled.size < REMEMBERED_CANCELLATIONS) return;
    cancelled.delete(offset);
  }
}
