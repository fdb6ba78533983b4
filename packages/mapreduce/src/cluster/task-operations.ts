import { inScopeOf } from "@quorate/runtime/tracing/internal";
import type { Operation, OperationDetails } from "@quorate/runtime/tracing";
import { TASK, taskDetails } from "../observability/tracing.ts";
import {
  type AttemptId,
  attemptName,
  type Tracker,
  type TrackerEffect,
  type TrackerInput,
} from "../tracker/index.ts";

export type JobOperation = Operation<OperationDetails["mapreduce:job"]>;

interface OpenAttempt {
  readonly worker: string;
  readonly attempt: AttemptId;
  readonly operation: Operation<OperationDetails["mapreduce:task"]>;
}

/** Publishes each attempt that a master assigns, until the tracker no longer counts it as running. */
export class TaskOperations {
  readonly #job: JobOperation | undefined;
  readonly #name: string;
  readonly #open = new Set<OpenAttempt>();

  constructor(name: string, job: JobOperation | undefined) {
    this.#name = name;
    this.#job = job;
  }

  /** Called after `tracker` has applied `input`. */
  update(tracker: Tracker, input: TrackerInput, effects: readonly TrackerEffect[]): void {
    if (TASK.hasSubscribers) {
      for (const effect of effects)
        if (effect.kind === "start") this.#start(effect.worker, effect.attempt);
    }
    for (const open of this.#open) {
      if (tracker.isRunning(open.worker, open.attempt)) continue;
      this.#open.delete(open);
      TASK.end(open.operation, failureOf(open, input));
    }
  }

  /** Ends the operations of the attempts that outlive this master. */
  close(): void {
    for (const { operation } of this.#open) TASK.end(operation, "stopped");
    this.#open.clear();
  }

  #start(worker: string, attempt: AttemptId): void {
    const details = taskDetails(this.#name, attempt, worker);
    const operation = inScopeOf(this.#job, () => TASK.start(details));
    if (operation) this.#open.add({ worker, attempt, operation });
  }
}

function failureOf({ worker, attempt }: OpenAttempt, input: TrackerInput): string | undefined {
  if (input.kind === "worker-lost" && input.worker === worker)
    return input.isPlanned ? "stopped" : input.kind;
  const isOwn = "attempt" in input && attemptName(input.attempt) === attemptName(attempt);
  if (!isOwn) return "cancelled";
  if (input.kind === "attempt-finished") return undefined;
  return input.kind === "attempt-failed" ? input.error.code : input.kind;
}
