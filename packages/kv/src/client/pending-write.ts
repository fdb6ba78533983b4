import type { TraceHeaders } from "@quorate/runtime/tracing";
import type { CommandResult } from "../operation-result.ts";
import type { CallDeadline } from "./attempts.ts";
import type { CallLimits } from "./call-limits.ts";
import { expected } from "./expected.ts";
import type { Write } from "./write-call.ts";
import type { WriteOutcome } from "./write-outcome.ts";
import type { WriteResult } from "./write-task.ts";

/** The result type of a command kind. */
export type ResultOf<K> = Extract<CommandResult, { readonly kind: K }>;

/** A caller's write. It has a slot of `limits` from its start until its outcome. */
export class PendingWrite<K extends CommandResult["kind"]> implements Write {
  readonly command: Uint8Array;
  readonly deadline: CallDeadline;
  readonly traceHeaders: TraceHeaders | undefined;
  readonly #kind: K;
  readonly #limits: CallLimits;
  readonly #resolve: (outcome: WriteOutcome<ResultOf<K>>) => void;
  readonly #reject: (error: unknown) => void;

  constructor(
    write: Pick<PendingWrite<K>, "command" | "deadline" | "traceHeaders"> & { readonly kind: K },
    limits: CallLimits,
    resolve: (outcome: WriteOutcome<ResultOf<K>>) => void,
    reject: (error: unknown) => void,
  ) {
    this.command = write.command;
    this.deadline = write.deadline;
    this.traceHeaders = write.traceHeaders;
    this.#kind = write.kind;
    this.#limits = limits;
    this.#resolve = resolve;
    this.#reject = reject;
  }

  settle(outcome: WriteOutcome<WriteResult>): void {
    const limits = this.#limits;
    try {
      if (outcome.kind === "committed") expected(outcome.result as CommandResult, this.#kind);
    } catch (error) {
      return this.fail(error);
    }
    limits.counters.write.record(limits.elapsedMs(this.deadline));
    if (outcome.kind === "rejected") limits.counters.rejectedWrites++;
    if (outcome.kind === "unknown") limits.counters.unknownWrites++;
    limits.leave();
    this.#resolve(outcome as WriteOutcome<ResultOf<K>>);
  }

  fail(error: unknown): void {
    this.#limits.leave();
    this.#reject(error);
  }
}
