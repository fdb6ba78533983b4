/**
 * A backup is a chain of parts, and each part starts with the queue's captured state. This file
 * stores the state of an incremental part as its difference from the previous part's. The program
 * that writes the chain does this, because only it can always read the previous state.
 */
import { readRecords, writeRecords } from "@quorate/runtime/backup-records/internal";
import { hash } from "node:crypto";
import { pack } from "../packing.ts";
import { type CapturedState, parseState } from "./captured-state.ts";
import type { OpenPart } from "./import-queue.ts";
import { applyDelta, deltaOf } from "./json-delta.ts";
import { corruptPart, digestOf, type FirstRecord, KIND, readPart } from "./part-records.ts";

/** The state at the end of a chain of parts. */
export interface ChainEnd {
  readonly state: unknown;
  /** The number of parts after the last one that holds a whole state. */
  readonly depth: number;
}

/** Limits the parts that `readChainEnd` opens. The next part holds the whole state again. */
export const MAX_DEPTH = 500;
/** The cost of opening one more part, expressed in bytes of a whole state. */
const OPEN_BYTES = 1_024;
const MAX_CONCURRENT_READS = 32;

/** Returns the state of a part, given that of the part before it. It is not verified. */
export function stateAfter(before: CapturedState | undefined, record: FirstRecord): CapturedState {
  return record.type === "state"
    ? record.state
    : (applyDelta(before, record.delta) as CapturedState);
}

/** @throws {QueueError} `corrupt` unless `state` is the one for which `record` was written. */
export function verifyState(state: CapturedState | undefined, record?: FirstRecord): void {
  if (record?.type === "changes" && record.sha256 !== hash("sha256", JSON.stringify(state ?? null)))
    throw corruptPart("the changes in its last part do not continue the parts before it");
}

/** @throws {QueueError} `corrupt`; {BackupRecordsError} as `readRecords`. */
export async function readChainEnd(parts: readonly OpenPart[]): Promise<ChainEnd> {
  const records: FirstRecord[] = [];
  // Reads backward to the last part with a whole state, and drops the parts before that one. The
  // batches double in size, so that few parts are read needlessly if it is near the end.
  for (let end = parts.length; end > 0 && records[0]?.type !== "state";) {
    const start = Math.max(0, end - Math.min(records.length + 1, MAX_CONCURRENT_READS));
    const batch = await Promise.all(parts.slice(start, end).map(firstRecordOf));
    records.unshift(
      ...batch.slice(
        Math.max(
          0,
          batch.findLastIndex(({ type }) => type === "state"),
        ),
      ),
    );
    end = start;
  }
  const state = records.reduce<CapturedState | undefined>(stateAfter, undefined);
  verifyState(state, records.at(-1));
  return { state: parseState(state), depth: records.length - 1 };
}

async function firstRecordOf(open: OpenPart): Promise<FirstRecord> {
  for await (const record of readPart(open())) if ("continues" in record) return record;
  throw corruptPart("one of its parts has no state");
}

/** Rewrites the exported part of `state` to hold only the changes after `base`, if that is smaller. */
export function extendChain(
  base: ChainEnd | undefined,
  state: unknown,
  chunks: AsyncIterable<Uint8Array>,
): { readonly end: ChainEnd; readonly chunks: AsyncIterable<Uint8Array> } {
  const whole = { end: { state, depth: 0 }, chunks };
  if (!base || base.depth >= MAX_DEPTH) return whole;
  const json = JSON.stringify(state);
  // A small state is cheaper to store again than to rebuild from many parts in each later run.
  if (base.depth * OPEN_BYTES >= json.length) return whole;
  const changes = pack({
    type: "changes",
    delta: deltaOf(base.state, state),
    sha256: hash("sha256", json),
    continues: digestOf(base.state as CapturedState),
  } satisfies FirstRecord);
  if (changes.length >= json.length) return whole;
  async function* records(): AsyncGenerator<Uint8Array> {
    let index = 0;
    for await (const record of readRecords(KIND, chunks)) yield index++ === 0 ? changes : record;
  }
  return { end: { state, depth: base.depth + 1 }, chunks: writeRecords(KIND, records()) };
}
