/** Runs the waiting batches on the committed state, without changing it. */
import type { Clock } from "@quorate/runtime";
import type { Allowance } from "../actions/allowance.ts";
import { type BatchRules, type RoundScope, runBatch, tentatively } from "../actions/run-batch.ts";
import type { Verdict } from "../actions/run-call.ts";
import type { Program } from "../definition/definition.ts";
import { codeDigest } from "../entries/code-digest.ts";
import type { RanBatch, Round } from "../entries/entry.ts";
import { MAX_RESULT_BYTES, ResultEncoder } from "../entries/sent-results.ts";
import { CLIENT_PREFIX } from "../protocol/client-protocol.ts";
import type { Replica } from "../replica/replica.ts";
import type { ScheduledCall } from "../timers/timers.ts";
import type { Submission } from "./submission.ts";

/** A round takes no further batch beyond either limit. */
export const ROUND: { readonly bytes: number; readonly durationMs: number } = {
  bytes: 4 * 1024 * 1024,
  durationMs: 100,
};

/** Another node runs a batch itself if its results would add more than this to the log. */
const MAX_NODE_RESULT_BYTES = 512 * 1024;
/** A client's batch ends after the call that takes its results past this, so one this large always fits. */
const FULL_RESULT_BYTES = MAX_RESULT_BYTES / 2;
/** A round without a watch reads the clock once in this many calls of a batch. */
const CALLS_PER_CHECK = 128;

export type RoundResult =
  /** `count`: how many of the submissions the round covers, including duplicates. */
  | { readonly round: Round; readonly count: number }
  /** The position of another node's batch whose results are too large or not storable. */
  | { readonly declined: number };

/** Limits the time of a round. */
export interface RoundWatch {
  /** Calls `work`, and returns false if it has interrupted that. */
  limit(work: () => void): boolean;
  /** Called before each call that would run its action. It can throw to abandon the round. */
  judge(submission: Submission, position: number, timer: ScheduledCall | undefined): Verdict;
  /** Asked after each call. */
  endsRound(): boolean;
  /** Called once an interrupted round has been undone. */
  interrupted(): void;
}

interface RoundRules {
  readonly isUnpredictable?: boolean;
  readonly allowance?: Allowance;
  readonly watch?: RoundWatch | undefined;
}

/** Returns undefined if the watch has interrupted the round. */
export function runRound(
  program: Program,
  replica: Replica,
  submissions: readonly Submission[],
  clock: Pick<Clock, "now">,
  { isUnpredictable = true, allowance, watch }: RoundRules = {},
): RoundResult | undefined {
  const deadlineMs = clock.now() + ROUND.durationMs;
  const isOver = (): boolean => clock.now() > deadlineMs || (watch?.endsRound() ?? false);
  const runAll = (scope: RoundScope): RoundResult => {
    scope.allowance = allowance;
    const sequences = new Map<string, number>();
    const batches: RanBatch[] = [];
    let count = 0;
    let bytes = 0;
    for (const submission of submissions) {
      if (batches.length > 0 && (bytes > ROUND.bytes || isOver())) break;
      const { caller, sequence } = submission;
      if (sequence > (sequences.get(caller) ?? replica.lastSequenceOf(caller))) {
        const ran = runSubmission(scope, submission, {
          isUnpredictable,
          judge: watch?.judge.bind(watch, submission),
          endsEarly: (ranCalls) =>
            (watch !== undefined || ranCalls % CALLS_PER_CHECK === 0) && isOver(),
        });
        if (!ran) return { declined: count };
        sequences.set(caller, sequence);
        batches.push(ran);
        bytes += sizeOf(ran);
      }
      count++;
    }
    const { hasEvents } = program;
    const code = hasEvents && { code: codeDigest(program, batches) };
    return { round: { kind: "round", base: replica.revision, hasEvents, ...code, batches }, count };
  };
  const result = tentatively(program, replica, (scope) => {
    if (!watch) return runAll(scope);
    let finished: RoundResult | undefined;
    // An interruption skips `finally` blocks, so the undoing must be outside the limit.
    return watch.limit(() => void (finished = runAll(scope))) ? finished : undefined;
  });
  if (!result) watch!.interrupted();
  return result;
}

function runSubmission(
  scope: RoundScope,
  submission: Submission,
  rules: BatchRules,
): RanBatch | undefined {
  const { runs, bytes: calls, caller } = submission;
  if (runs) {
    const keepResult = (copy: unknown): unknown => copy;
    const [ran, results] = runBatch(scope, submission.take(), { ...rules, keepResult });
    return { ...ran, calls, run: runs.push(results) - 1 };
  }
  const encoder = new ResultEncoder();
  const isDeclined = (): boolean =>
    (encoder.hasRejected || encoder.bytes > MAX_NODE_RESULT_BYTES) &&
    !caller.startsWith(CLIENT_PREFIX);
  const [ran, results] = runBatch(scope, submission.take(), {
    ...rules,
    keepResult: encoder.encode,
    endsEarly: (ranCalls) =>
      isDeclined() || encoder.bytes > FULL_RESULT_BYTES || rules.endsEarly!(ranCalls),
  });
  if (isDeclined()) return undefined;
  return { ...ran, calls, results: encoder.finish(results) };
}

/** An estimate, without the timers and the keys. */
function sizeOf({ calls, writes, results, events }: RanBatch): number {
  const encoded = calls.length + writes.length + (results?.joined.length ?? 0);
  return events.reduce((sum, { bytes }) => sum + bytes, encoded);
}
