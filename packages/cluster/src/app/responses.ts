import type { PublishOutcome } from "@quorate/message-queue";
import {
  type ApiResponse,
  problem,
  UncommittedWrite,
  unknownOutcome,
} from "../gateway/http/answers.ts";
import { hasOtherWrite } from "./request-writes.ts";

interface Uncommitted {
  readonly kind: "rejected" | "unknown";
  readonly reason: string;
}

type Published = Extract<PublishOutcome, { readonly kind: "committed" }>;

/**
 * Lets `committed` accept the outcome of `publish`, which has no `result` field and is returned
 * whole. It is `never` unless `Result` is a type that such an outcome fits, other than `unknown` or
 * `any`.
 */
type Accepted<Result> = unknown extends Result
  ? never
  : [Published] extends [Result]
    ? Published
    : never;

/** HTTP status by reason, for the rejections that would recur. A 503 would invite a retry. */
const PERMANENT: Readonly<Record<string, number>> = {
  "request-too-large": 413,
  "key-too-large": 413,
  "too-many-operations": 413,
  "empty-key": 422,
  "duplicate-key": 422,
};

/**
 * Returns the result of a store's write, or the outcome of a queue's `publish`. If it did not
 * commit, throws an error that becomes the response of `uncommitted`, both in a Hono app and in a
 * plain handler.
 */
export function committed<Result = Published>(
  outcome:
    | { readonly kind: "committed"; readonly result: Result }
    | NoInfer<Accepted<Result>>
    | Uncommitted,
): Result {
  if (outcome.kind === "committed") return "result" in outcome ? outcome.result : outcome;
  throw new UncommittedWrite(outcome.reason, uncommitted(outcome));
}

/**
 * Returns the response for a write that did not commit: 503 if it was rejected and will never be
 * applied, 413 or 422 if the store would reject it again, or 504 if its outcome is unknown. A
 * rejection gives 504 too if the request has made another write to a store or the queue.
 */
export function uncommitted(outcome: Uncommitted): ApiResponse {
  const { kind, reason } = outcome;
  if (kind === "rejected") {
    if (hasOtherWrite(reason)) return unknownOutcome(`one of several writes failed: ${reason}`);
    return problem(PERMANENT[reason] ?? 503, `the write was not applied: ${reason}`);
  }
  if (kind !== "unknown") {
    throw new TypeError(`uncommitted takes a rejected or unknown outcome, not ${String(kind)}`);
  }
  return unknownOutcome(reason);
}
