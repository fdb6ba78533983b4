import type { Clock } from "@quorate/runtime";
import { OperationChannel } from "@quorate/runtime/tracing/internal";
import type { WritePhases } from "@quorate/runtime/tracing";
import { batchTraces } from "@quorate/transport/internal";
import { WriteTiming } from "../../driver/write/write-timing.ts";
import type { CallsRequest, Reply } from "../protocol/client-protocol.ts";
import type { ReplicaObserver } from "../replica/replica.ts";
import type { Submission } from "../rounds/submission.ts";

export const SERVED: OperationChannel<"replicate:serve"> = new OperationChannel("replicate:serve");

type BatchId = Pick<Submission, "caller" | "sequence">;

interface TracedAttempt {
  readonly sequence: number;
  readonly timing: WriteTiming;
  submission?: Submission;
}

/** Publishes each call in a client's batch as an operation in the trace of its caller. */
export class ServedCalls implements ReplicaObserver {
  readonly #clock: Clock;
  /** The latest attempt of each client that has one in flight. */
  readonly #attempts = new Map<string, TracedAttempt>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Call it before the first `await` of the request's handler. */
  async trace(
    { caller, sequence, calls }: CallsRequest,
    serve: () => Promise<Reply>,
  ): Promise<Reply> {
    const traces = batchTraces();
    const operations = calls.flatMap(
      ([action], at) => SERVED.start({ action }, traces?.[at] ?? {}) ?? [],
    );
    const phases: WritePhases = {};
    const attempt = { sequence, timing: new WriteTiming(phases, this.#clock) };
    this.#attempts.set(caller, attempt);
    let failure: string | undefined = "outcome-unknown";
    try {
      const reply = await serve();
      if (!("problem" in reply)) failure = undefined;
      else if (reply.kind === "rejected" || !reply.mayBeApplied) failure = reply.problem.code;
      return reply;
    } finally {
      if (this.#attempts.get(caller) === attempt) this.#attempts.delete(caller);
      for (const operation of operations) {
        Object.assign(operation.details, phases);
        SERVED.end(operation, failure);
      }
    }
  }

  /** Ends the batch's time in the queue. */
  submitted(submission: Submission): void {
    const attempt = this.#attemptOf(submission);
    if (!attempt) return;
    attempt.submission = submission;
    attempt.timing.end("queueMs");
  }

  /** Reports that the local replica is about to apply the batch. */
  applying(batch: BatchId): void {
    const attempt = this.#attemptOf(batch);
    attempt?.timing.end("replicationMs", attempt.submission?.firstRunMs);
  }

  applied(batch: BatchId): void {
    this.#attemptOf(batch)?.timing.end("applyMs");
  }

  #attemptOf({ caller, sequence }: BatchId): TracedAttempt | undefined {
    if (!SERVED.hasSubscribers) return undefined;
    const attempt = this.#attempts.get(caller);
    return attempt?.sequence === sequence ? attempt : undefined;
  }
}
