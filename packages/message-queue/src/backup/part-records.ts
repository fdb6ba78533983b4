import type { Clock } from "@quorate/runtime";
import { readRecords, writeRecords } from "@quorate/runtime/backup-records/internal";
import { hash } from "node:crypto";
import type { PartitionKey } from "../core/state.ts";
import { captureForPacking, pack, unpack } from "../packing.ts";
import { QueueError } from "../queue-error.ts";
import { type CapturedState, parseState, partitionsOf } from "./captured-state.ts";
import type { Delta } from "./json-delta.ts";

export type FirstRecord = {
  /** Digest of the state that this part continues; null in a full part. */
  readonly continues: string | null;
} & (
  | { readonly type: "state"; readonly state: CapturedState }
  /** The difference from the previous part's state, and the hash of the resulting JSON. */
  | { readonly type: "changes"; readonly delta: Delta; readonly sha256: string }
);

/** A part is its first record followed by runs. `batches` and `start` belong to the last `run`. */
export type PartRecord =
  | FirstRecord
  /** Replaces what earlier runs, in any part, hold of the partition from this offset on. */
  | { readonly type: "run"; readonly key: PartitionKey; readonly offset: number }
  | { readonly type: "batches"; readonly batches: Buffer }
  /** Retention removed the messages before this offset during the export. */
  | { readonly type: "start"; readonly offset: number };

export const KIND = "queue";

/** Identifies the messages of a state, which is all that a later part depends on. */
export function digestOf(state: CapturedState): string {
  const ranges = [...partitionsOf(state)].map(([key, { start, end }]) => [key, start, end]);
  return hash("sha256", JSON.stringify(ranges));
}

export function writePart(
  records: AsyncIterable<PartRecord>,
  clock: Clock,
): AsyncIterable<Uint8Array> {
  async function* packed(): AsyncGenerator<Uint8Array> {
    for await (const record of records) {
      if (record.type === "state")
        yield Buffer.concat((await captureForPacking(record)(clock)).all);
      else yield pack(record);
    }
  }
  return writeRecords(KIND, packed());
}

/** @throws {QueueError} `corrupt`; {BackupRecordsError} as `readRecords`. */
export async function* readPart(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<PartRecord> {
  for await (const bytes of readRecords(KIND, chunks)) {
    const record = unpack(bytes) as PartRecord;
    if (record.type === "state") parseState(record.state);
    else if (!isValid(record)) throw corruptPart("a record is malformed or of a later version");
    yield record;
  }
}

function isValid(record: Exclude<PartRecord, { type: "state" }>): boolean {
  if (record.type === "changes") return typeof record.delta === "object";
  if (record.type === "batches") return record.batches instanceof Uint8Array;
  if (!Number.isSafeInteger(record.offset)) return false;
  return record.type === "start" || (record.type === "run" && typeof record.key === "string");
}

export function corruptPart(reason: string): QueueError {
  return new QueueError("corrupt", `cannot read the queue's backup: ${reason}`);
}
