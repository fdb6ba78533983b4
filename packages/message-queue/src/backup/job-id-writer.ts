// Rebuilds the IDs of unfinished jobs from the headers of their messages. Unlike a copy of the
// table, these always match the captured instant, and add nothing to an incremental part.
import { hasCode } from "../queue-error.ts";
import { emitWarning } from "@quorate/runtime/internal";
import type { LeaderLink } from "../client/leader-link.ts";
import { headersOf, JOB_ID_HEADER, newJobOf } from "../client/messages.ts";
import { digestsOf } from "../client/publisher.ts";
import { MAX_JOB_IDS, type RestoredJobId } from "../core/job-ids.ts";
import { isDeferrable, isUnfinished } from "../core/job-reading.ts";
import { headerOf } from "../core/record-batch.ts";
import { isReplaced } from "../core/replaced-ranges.ts";
import {
  keyOf,
  type Partition,
  type PartitionKey,
  type Position,
  splitKey,
} from "../core/state.ts";
import { recordsOf, RETRY_GROUP_HEADER } from "../records.ts";
import type { CapturedPosition, CapturedState, CapturedTopic } from "./captured-state.ts";

export const JOBS_PER_COMMAND = 10_000;

interface Progress extends Pick<Partition, "replaced"> {
  /** One for each group of workers. */
  readonly positions: readonly (Position | undefined)[];
}

/**
 * Waits until every node has reported that it can restore job IDs. The probe names no topic.
 *
 * @throws {QueueError} `unavailable`, naming the nodes that have not.
 */
export async function awaitJobIdSupport(link: LeaderLink): Promise<void> {
  await link.call("restoreJobIds", { key: keyOf("", 0), ids: [] }).catch((error: unknown) => {
    if (!hasCode(error, "unknown-topic")) throw error;
  });
}

/** Restores the job IDs of one topic. */
export class JobIdWriter {
  readonly #link: LeaderLink;
  readonly #name: string;
  readonly #partitions: readonly Progress[];
  #hasWarned = false;

  constructor(
    link: LeaderLink,
    { groups }: CapturedState,
    { id, name, partitions }: CapturedTopic,
  ) {
    this.#link = link;
    this.#name = name;
    const workers = groups
      .filter(({ protocolType, jobTopics, positions }) =>
        protocolType === "worker"
          ? positions.some(({ key }) => key.startsWith(id))
          : jobTopics?.includes(name),
      )
      .map(({ positions }) => new Map(positions.map((position) => [position.key, position])));
    this.#partitions = partitions.map(({ replaced = [] }, index) => ({
      replaced: [...replaced],
      positions: workers.map((positions) => positionOf(positions.get(keyOf(id, index)))),
    }));
  }

  /** Sends the IDs in these batches, from the offset `start` on. `key` is that of the target. */
  async write(key: PartitionKey, batches: readonly Buffer[], start: number): Promise<void> {
    const progress = this.#partitions[splitKey(key)[1]]!;
    const all = batches.flatMap((batch) => unfinishedIn(batch, progress, start));
    for (let at = 0; at < all.length; at += JOBS_PER_COMMAND) {
      const ids = all.slice(at, at + JOBS_PER_COMMAND);
      if (!(await this.#link.call("restoreJobIds", { key, ids }))) this.#warnOfLimit();
    }
  }

  #warnOfLimit(): void {
    if (this.#hasWarned) return;
    this.#hasWarned = true;
    emitWarning(
      "QUORATE_QUEUE_JOB_IDS_OMITTED",
      `a topic holds at most ${MAX_JOB_IDS} job IDs, so get, cancel and replace will not find the other restored jobs of "${this.#name}"`,
    );
  }
}

function positionOf(captured: CapturedPosition | undefined): Position | undefined {
  if (!captured) return undefined;
  const jobs = new Map(captured.jobs.map(([offset, ...job]) => [offset, job]));
  return { ...captured, jobs, cancelled: new Map(captured.cancelled) };
}

function unfinishedIn(batch: Buffer, progress: Progress, start: number): RestoredJobId[] {
  // Only Kafka clients compress, and they cannot assign IDs.
  if (headerOf(batch).codec !== 0 || !batch.includes(JOB_ID_HEADER)) return [];
  const { positions } = progress;
  return recordsOf(batch).flatMap((record): RestoredJobId[] => {
    const { offset, timestampMs } = record;
    if (offset < start || isReplaced(progress, offset)) return [];
    const headers = headersOf(record);
    const jobId = headers[JOB_ID_HEADER];
    if (jobId === undefined || RETRY_GROUP_HEADER in headers) return [];
    const job = newJobOf(record);
    const isWanted =
      positions.length === 0 || positions.some((position) => isUnfinished(position, offset, job));
    return isWanted ? [[digestsOf([jobId]), offset, timestampMs, isDeferrable(job)]] : [];
  });
}
