/**
 * Exports the messages of a captured state while the queue keeps changing. Messages are immutable,
 * so only their removal matters:
 *
 * - Retention removes a prefix. The backup then starts later too, unless a group consumed part of
 *   that prefix after the capture: in a restored queue, it would miss those messages.
 * - Compaction removes a message in favor of a later one. That is harmless if the later one is in
 *   the backup. A removed tombstone is harmless if the values that it deleted are not.
 */
import { isDeepStrictEqual, promisify } from "node:util";
import { inflateRaw } from "node:zlib";
import type { LeaderLink } from "../client/leader-link.ts";
import { countOf, headerOf, splitBatches, withoutProducer } from "../core/record-batch.ts";
import { keyOf, type PartitionKey } from "../core/state.ts";
import { hasCode, QueueError } from "../queue-error.ts";
import { isAborted } from "../records.ts";
import type { BackupPage, CaptureRequest } from "./backup-source.ts";
import {
  type CapturedPartition,
  type CapturedState,
  parseCapture,
  partitionsOf,
  stableOffsetOf,
} from "./captured-state.ts";
import { digestOf, type PartRecord } from "./part-records.ts";

/** Times that the export of one partition may start over because of compaction. */
const MAX_RESTARTS = 3;

/** Reads the queue's state atomically, as JSON that `parseState` accepts. */
export async function capture(link: LeaderLink, request: CaptureRequest = {}): Promise<unknown> {
  return inflate(link, await link.call("captureBackup", request));
}

/**
 * Same as `capture`, but only fixes the instant. The returned function fetches the state, or returns
 * undefined if the leader no longer has it.
 */
export async function captureInTwoSteps(link: LeaderLink): Promise<() => Promise<unknown>> {
  const token = await link.call("retainBackup", {});
  return async () => {
    const captured = token && (await link.call("fetchBackup", { token }));
    return captured ? inflate(link, captured) : undefined;
  };
}

async function inflate(link: LeaderLink, captured: Uint8Array): Promise<unknown> {
  return parseCapture(await promisify(inflateRaw)(captured), link.options.clock);
}

/**
 * Whether a backup of `state` can be incremental to `since`: they share at least one partition, and
 * no shared partition's end offset has decreased.
 */
export function canContinue(state: CapturedState, since: CapturedState): boolean {
  const earlier = partitionsOf(since);
  const shared = [...partitionsOf(state)].filter(([key]) => earlier.has(key));
  return shared.length > 0 && shared.every(([key, { end }]) => end >= earlier.get(key)!.end);
}

export async function* exportRecords(
  link: LeaderLink,
  state: CapturedState,
  since: CapturedState | undefined,
): AsyncGenerator<PartRecord> {
  yield { type: "state", state, continues: since ? digestOf(since) : null };
  const earlier = since && partitionsOf(since);
  for (const { id, name, partitions } of state.topics) {
    for (const [index, partition] of partitions.entries()) {
      const key = keyOf(id, index);
      const before = earlier?.get(key);
      if (before?.end === partition.end) continue;
      const label = `partition ${index} of "${name}"`;
      // Starts at the earlier part's last stable offset, not its end, because a transaction that
      // was open then may have committed since.
      const from = Math.max(partition.start, before ? stableOffsetOf(before) : 0);
      yield* new PartitionExport(link, state, { ...partition, key, label }).records(from);
    }
  }
}

interface ExportedPartition extends CapturedPartition {
  readonly key: PartitionKey;
  /** For error messages. */
  readonly label: string;
}

class PartitionExport {
  readonly #link: LeaderLink;
  readonly #state: CapturedState;
  readonly #partition: ExportedPartition;

  constructor(link: LeaderLink, state: CapturedState, partition: ExportedPartition) {
    this.#link = link;
    this.#state = state;
    this.#partition = partition;
  }

  async *records(from: number): AsyncGenerator<PartRecord> {
    for (let restarts = 0; restarts <= MAX_RESTARTS; restarts++) {
      if (yield* this.#run(restarts === 0 ? from : this.#partition.start)) return;
    }
    throw this.#overtakenError("the partition was compacted repeatedly during the export");
  }

  /** Returns false if the partition must be exported again from its start. */
  async *#run(from: number): AsyncGenerator<PartRecord, boolean> {
    const { key, start, end } = this.#partition;
    yield { type: "run", key, offset: from };
    let generation: string | undefined;
    for (let offset = from; offset < end;) {
      const page = await this.#read(offset);
      if (page.start > offset) {
        offset = Math.min(page.start, end);
        this.#requireUnconsumed(offset, page);
        yield { type: "start", offset };
        continue;
      }
      generation ??= page.generation;
      const next = Math.min(page.next, end);
      const batches = splitBatches(page.records).filter((batch) => headerOf(batch).offset < end);
      if (hasGaps(batches, offset, next)) {
        // The message that replaced a missing one may then be too new to be in the backup.
        if (page.compactedUpTo > stableOffsetOf(this.#partition))
          throw this.#overtakenError("the partition was compacted beyond the captured offset");
        // A gap may be a removed tombstone. If the values that it deleted are already in the
        // backup, a restore would bring them back. They may be in an earlier part (`from > start`),
        // or in a page read before this compaction (another `generation`).
        if (page.compactedUpTo > offset && (from > start || page.generation !== generation))
          return false;
      }
      const visible = batches.filter((batch) => this.#wasCommitted(batch, page));
      yield { type: "batches", batches: Buffer.concat(visible.map(withoutProducer)) };
      offset = next;
    }
    return true;
  }

  async #read(offset: number): Promise<BackupPage> {
    const { key, end, label } = this.#partition;
    const page = await this.#link.call("readBackup", { key, offset, end }).catch((cause) => {
      if (!hasCode(cause, "unknown-topic")) throw cause;
      const message = `cannot back up ${label}: the topic was deleted; start a new backup`;
      throw new QueueError("unknown-topic", message, { cause });
    });
    if (page.end < end)
      throw this.#overtakenError(`the partition ends at offset ${page.end} instead of ${end}`);
    return page;
  }

  /** Whether the batch holds messages that were committed at the capture. */
  #wasCommitted(batch: Buffer, { aborted }: BackupPage): boolean {
    const header = headerOf(batch);
    if (!header.isTransactional) return true;
    const wasOpen = this.#partition.open.some(
      ({ producer, firstOffset }) => producer === header.producer && header.offset >= firstOffset,
    );
    return !wasOpen && !header.isControl && !isAborted(header, aborted);
  }

  /** Throws if a group had work before `newStart` at the capture, and has made progress since. */
  #requireUnconsumed(newStart: number, { positions }: BackupPage): void {
    const { key, start } = this.#partition;
    for (const [name, current] of positions ?? []) {
      const group = this.#state.groups.find((each) => each.name === name);
      const captured = group?.positions.find((each) => each.key === key);
      const hadWork =
        (captured?.offset ?? start) < newStart ||
        captured?.jobs.some(([offset]) => offset >= start && offset < newStart);
      if (!hadWork || isDeepStrictEqual(captured, current)) continue;
      throw this.#overtakenError(
        `retention removed messages before offset ${newStart} that the group ${JSON.stringify(name)} had not consumed at the capture`,
      );
    }
  }

  #overtakenError(reason: string): QueueError {
    const message = `cannot back up ${this.#partition.label}: ${reason}; start a new backup`;
    return new QueueError("out-of-range", message);
  }
}

/** Whether a message between the two offsets is missing from `batches`. */
function hasGaps(batches: readonly Buffer[], from: number, to: number): boolean {
  let next = from;
  for (const batch of batches) {
    const { offset, span } = headerOf(batch);
    if (offset > next || countOf(batch) < span) return true;
    next = offset + span;
  }
  return next < to;
}
