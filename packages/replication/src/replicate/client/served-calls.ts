import type { Clock } from "@quorate/runtime";
import { OperationChannel } from "@quorate/runtime/tracing/internal";
import type { WritePhases } from "@quorate/runtime/tracing";
import { batchTraces } from "@quorate/transport/internal";
import { WriteTiming } from "../../driver/write/write-timing.ts";
import type { CallsRequest, Reply } from "./protocol.ts";

export const SERVED: OperationChannel<"replicate:serve"> = new OperationChannel("replicate:serve");

/** Publishes each call in a client's batch as an operation in the trace of its caller. */
export class ServedCalls {
  readonly #clock: Clock;
  /** The latest attempt of each client that has one in flight. */
  readonly #attempts = new Map<string, { sequence: number; timing: WriteTiming }>();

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

  endPhase(caller: string, sequence: number, phase: keyof WritePhases): void {
    if (!SERVED.hasSubscribers) return;
    const attempt = this.#attempts.get(caller);
    if (attempt?.sequence === sequence) attempt.timing.end(phase);
  }
}
