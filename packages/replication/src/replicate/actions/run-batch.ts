import { ByteWriter } from "../../core/byte-writer.ts";
import type { Program } from "../definition/definition.ts";
import type { EmittedEvent } from "../entries/emitted-events.ts";
import {
  type Batch,
  type Call,
  hasKey,
  isTimerCall,
  OUTCOME,
  type RanBatch,
} from "../entries/entry.ts";
import { bytesOfKey, type StoredKey, type StoredKeys } from "../keys/stored-keys.ts";
import { PendingState } from "../state/pending-state.ts";
import { Transaction } from "../state/transaction.ts";
import type { Timers } from "../timers/timers.ts";
import type { Allowance } from "./allowance.ts";
import { type BatchScope, type CallResult, runCall } from "./run-call.ts";
import { type RoundKeys, runKeyedCall } from "./run-keyed-call.ts";

/** The committed values that calls start from. */
export interface Committed {
  readonly state: object;
  readonly timers: Timers;
  readonly keys: StoredKeys;
  readonly timeMs: number;
}

/** The values that the batches of one round share. */
export interface RoundScope {
  readonly program: Program;
  readonly pending: PendingState;
  readonly timers: Timers;
  readonly keys: RoundKeys;
  /** The value of `this.now` in the latest call. */
  timeMs: number;
  /** Without it, the state has no quota. */
  allowance?: Allowance | undefined;
}

export interface BatchRules extends Partial<
  Pick<BatchScope, "begin" | "keepResult" | "isUnpredictable" | "judge">
> {
  /** Runs all calls, whatever they write. */
  readonly isUnlimited?: true;
  /** Asked after each call, with the number of calls that have run. */
  readonly endsEarly?: ((count: number) => boolean) | undefined;
  readonly onResult?: (call: Call, result: CallResult) => void;
}

/** Encoded size of the writes of one call. Every replica decodes them in one step. */
const MAX_WRITE_BYTES = 64 * 1024 * 1024;
/** Once a batch's writes, events and keys exceed this, its remaining calls are left for another. */
const MAX_BATCH_BYTES = 4 * 1024 * 1024;
/** Room for the writes of a typical single call. */
const FIRST_WRITE_BYTES = 512;

/** Lets `use` run batches, and then undoes what they did to the state and the timers. */
export function tentatively<Result>(
  program: Program,
  { state, timers, keys: committed, timeMs }: Committed,
  use: (scope: RoundScope) => Result,
): Result {
  const keys = { committed, added: new Map(), retentionMs: program.keyRetentionMs };
  return timers.tentatively(() =>
    PendingState.over(state, (pending) => use({ program, pending, timers, keys, timeMs })),
  );
}

/** Returns what the batch did, in the form for the log, and how the calls ended that it has run. */
export function runBatch(
  round: RoundScope,
  batch: Batch,
  rules: BatchRules,
): [ran: Omit<RanBatch, "calls">, results: CallResult[]] {
  const { program, pending, timers } = round;
  const { caller, sequence, calls } = batch;
  const {
    begin = () => new Transaction(pending),
    keepResult,
    onResult,
    isUnlimited,
    endsEarly,
    isUnpredictable,
  } = rules;
  const timeMs = (round.timeMs = Math.max(round.timeMs, batch.timeMs));
  const writer = ByteWriter.pooled(FIRST_WRITE_BYTES);
  const output = { writer, maxBytes: isUnlimited ? Infinity : MAX_WRITE_BYTES };
  const scope: BatchScope = {
    program,
    batch,
    timers,
    timeMs,
    output,
    allowance: round.allowance,
    begin,
    keepResult,
    isUnpredictable,
    judge: rules.judge,
  };
  const outcomes = new Uint8Array(calls.length);
  const changedBy = new Set<string>();
  const timerWrites: RanBatch["timers"][number][] = [];
  const events: EmittedEvent[] = [];
  const results: CallResult[] = [];
  const keys: StoredKey[] = [];
  let otherBytes = 0;
  let hasOnlyTimers = true;
  for (const call of calls) {
    const position = results.length;
    const result = hasKey(call)
      ? runKeyedCall(scope, position, round.keys)
      : runCall(scope, position);
    onResult?.(call, result);
    const isListed = result.hasRun && !result.threw && program.actions.has(call[0]);
    const hasChanged = result.hasWrites || !!result.timers?.length;
    outcomes[position] =
      (result.threw && result.hasRun ? OUTCOME.threw : 0) |
      (result.hasWrites ? OUTCOME.hasWrites : 0) |
      (hasChanged ? OUTCOME.hasChanged : 0) |
      (isListed ? OUTCOME.isListed : 0);
    if (hasChanged) changedBy.add(call[0]);
    if (hasChanged && !isTimerCall(call)) hasOnlyTimers = false;
    if (result.timers) for (const write of result.timers) timerWrites.push([position, write]);
    for (const event of result.events ?? []) {
      events.push({ ...event, call: position });
      otherBytes += event.bytes;
    }
    if (result.key) {
      keys.push(result.key);
      otherBytes += bytesOfKey(result.key);
    }
    results.push(result);
    const isFull = !isUnlimited && output.writer.length + otherBytes > MAX_BATCH_BYTES;
    if (isFull || endsEarly?.(results.length)) break;
  }
  const writes = writer.finish();
  const ran = {
    caller,
    sequence,
    timeMs,
    outcomes: outcomes.subarray(0, results.length),
    // Replicas decode a Buffer into pooled memory, which spares a small round an allocation.
    writes: Buffer.from(writes.buffer, writes.byteOffset, writes.length),
    timers: timerWrites,
    events,
    ...(calls.some(hasKey) && { keys }),
    changedBy: [...changedBy],
    hasOnlyTimers,
  };
  return [ran, results];
}

/** Runs one call of a batch without any effect. */
export function tryCall(
  program: Program,
  committed: Committed,
  batch: Batch,
  position: number,
): CallResult {
  return tentatively(program, committed, ({ pending, timers, timeMs }) => {
    const output = { writer: new ByteWriter(), maxBytes: MAX_WRITE_BYTES };
    const begin = (): Transaction => new Transaction(pending);
    return runCall({ program, batch, timers, timeMs, output, begin }, position);
  });
}
