import { hash } from "node:crypto";
import { gzipSync } from "node:zlib";
import { headerOf, type StoredRecord, withRecords } from "../core/record-batch.ts";
import { type Aborted, type PartitionKey, partitionOf, stableOf } from "../core/state.ts";
import { asBuffer } from "../packing.ts";
import { isAborted, recordsOf } from "../records.ts";
import type { PartitionLog } from "./partition-log.ts";
import type { QueueMachine } from "./queue-machine.ts";
import { type Batch, inBlocks, type Segment } from "./segments.ts";

export interface CompactionOptions {
  readonly nowMs: number;
  /** Time for which a tombstone stays readable, and the longest wait for a compaction. */
  readonly tombstoneMs: number;
  /** Messages younger than this neither are removed nor replace earlier ones. */
  readonly minLagMs?: number;
  /** Messages from this offset on neither are removed nor replace earlier ones. */
  readonly limit?: number;
  /** @default MAX_KEYS */
  readonly maxKeys?: number;
  readonly signal: AbortSignal;
}

/** Maximum number of keys in one pass. The next pass continues where it stopped. */
const MAX_KEYS = 1_000_000;
const HASH_BYTES = 32;
const GZIP = 1;

/**
 * Removes the messages that a later message with the same key replaces, from this node's segments.
 * No offset changes. A pass rewrites the partition, so it runs only if the partition has doubled,
 * a message has waited for `tombstoneMs`, or tombstones have expired.
 *
 * @returns The earliest time at which a pass can be due without a further command.
 */
export async function compact(
  machine: QueueMachine,
  key: PartitionKey,
  options: CompactionOptions,
): Promise<number> {
  const { nowMs, tombstoneMs, minLagMs = 0, limit = Infinity, signal } = options;
  const partition = partitionOf(machine.state, key);
  const log = machine.logOf(key);
  const { upTo, length, tombstones } = log.compacted;
  const firstNew = Math.max(upTo, partition.start);
  const firstNewMs = await log.storedAtMs(firstNew);
  const old = minLagMs > 0 ? await log.findExpired({ ageMs: minLagMs }, nowMs) : undefined;
  const written = log.segments.at(-1)?.end ?? 0;
  const end = Math.min(stableOf(partition), written, limit, old?.offset ?? Infinity);
  const tombstonesDueMs = (tombstones?.sinceMs ?? Infinity) + tombstoneMs;
  const areDue = tombstones !== undefined && nowMs >= tombstonesDueMs;
  // If retention has removed the compacted part, `length` no longer applies.
  const hasDoubled = log.length >= 2 * length || partition.start >= upTo;
  const isOverdue = nowMs >= firstNewMs + tombstoneMs;
  if (!areDue && (end <= firstNew || !(hasDoubled || isOverdue)))
    return Math.min(tombstonesDueMs, firstNewMs + (hasDoubled ? minLagMs : tombstoneMs));

  const pass = new Pass(partition.aborted, areDue ? tombstones.upTo : 0);
  await pass.findLatest(log, firstNew, end, options);
  log.passes++;
  log.compactedUpTo = Math.max(log.compactedUpTo, pass.upTo);
  // Segments are rewritten oldest first, so a crash never leaves a value without its tombstone.
  for (let from = 0; from < pass.upTo;) {
    if (signal.aborted) return nowMs;
    from = await machine.rewrite(async () =>
      machine.logOf(key) === log ? pass.rewrite(log, from, machine.options.segmentBytes) : Infinity,
    );
  }
  // One expiry is tracked at a time: newer tombstones start theirs after the older ones are gone.
  const waiting = tombstones && !areDue ? tombstones : { upTo: pass.upTo, sinceMs: nowMs };
  log.compacted = {
    upTo: pass.upTo,
    // If the pass stopped early, 0 makes the partition count as doubled, so the next one is due.
    length: pass.upTo < end ? 0 : log.length,
    tombstones: pass.hasTombstones ? waiting : undefined,
  };
  return nowMs;
}

class Pass {
  /** Messages from this offset on are left unchanged. */
  upTo = 0;
  hasTombstones = false;
  readonly #aborted: readonly Aborted[];
  /** Tombstones before this offset have expired, and are removed. */
  readonly #tombstonesBefore: number;
  /** The offset of each key's last message. */
  readonly #latest = new Map<string, number>();

  constructor(aborted: readonly Aborted[], tombstonesBefore: number) {
    this.#aborted = aborted;
    this.#tombstonesBefore = tombstonesBefore;
  }

  async findLatest(
    log: PartitionLog,
    from: number,
    to: number,
    { maxKeys = MAX_KEYS, signal }: CompactionOptions,
  ): Promise<void> {
    this.upTo = from;
    for await (const batches of log.read(from, to)) {
      for (const { bytes, end } of batches) {
        this.upTo = end;
        const header = headerOf(bytes);
        if (header.isControl || isAborted(header, this.#aborted)) continue;
        for (const { key, offset } of recordsOf(bytes))
          if (key) this.#latest.set(nameOf(key), offset);
      }
      if (this.#latest.size >= maxKeys || signal.aborted) return;
    }
  }

  /** Merges the segments from an offset on, as many as fit into one. Returns their end offset. */
  async rewrite(log: PartitionLog, from: number, segmentBytes: number): Promise<number> {
    const old: Segment[] = [];
    let length = 0;
    for (const segment of log.segments.filter(({ end }) => end > from)) {
      if ((length += segment.length) > segmentBytes && old.length > 0) break;
      old.push(segment);
    }
    if (old.length === 0) return Infinity;
    const { end } = old.at(-1)!;
    const blocks: (readonly Batch[])[] = [];
    for await (const batches of log.read(old[0]!.offset, end)) {
      blocks.push(...inBlocks(batches.flatMap((batch) => this.#compactBatch(batch) ?? [])));
    }
    const made = blocks.length > 0 ? [await log.files.append(undefined, blocks)] : [];
    log.segments = log.segments.toSpliced(log.segments.indexOf(old[0]!), old.length, ...made);
    return end;
  }

  /** Returns the batch without its replaced messages, or undefined if none is left. */
  #compactBatch(batch: Batch): Batch | undefined {
    if (batch.end > this.upTo) return batch;
    // The last batch is never removed entirely, so that readers can reach the end offset.
    const isLast = batch.end === this.upTo;
    const header = headerOf(batch.bytes);
    const wasAborted = isAborted(header, this.#aborted);
    // Without its abort marker, Kafka clients would skip everything that the producer wrote later.
    if (header.isControl) return wasAborted || isLast ? batch : undefined;
    if (wasAborted) return isLast ? batch : undefined;
    const all = recordsOf(batch.bytes);
    const kept = all.filter((record) => (isLast && record === all.at(-1)) || this.#keeps(record));
    if (kept.length === all.length) return batch;
    if (kept.length === 0) return undefined;
    const body = Buffer.concat(kept.map(({ bytes }) => bytes));
    const codec = header.codec === 0 ? 0 : GZIP;
    return {
      ...batch,
      bytes: withRecords(batch.bytes, kept.length, codec ? gzipSync(body) : body, codec),
    };
  }

  #keeps({ key, value, offset }: StoredRecord): boolean {
    if (!key) return true;
    if (offset < (this.#latest.get(nameOf(key)) ?? 0)) return false;
    if (value) return true;
    if (offset < this.#tombstonesBefore) return false;
    this.hasTombstones = true;
    return true;
  }
}

/** Returns a map key. Long keys are hashed, which bounds the memory of a pass. */
function nameOf(key: Uint8Array): string {
  return key.length < HASH_BYTES ? asBuffer(key).toString("latin1") : hash("sha256", key, "base64");
}
