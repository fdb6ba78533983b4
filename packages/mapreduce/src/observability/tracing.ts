import { OperationChannel } from "@quorate/runtime/tracing/internal";
import type { OperationDetails } from "@quorate/runtime/tracing";
import type { AttemptId } from "../tracker/attempt.ts";

export const JOB: OperationChannel<"mapreduce:job"> = new OperationChannel("mapreduce:job");
export const TASK: OperationChannel<"mapreduce:task"> = new OperationChannel("mapreduce:task");

export function taskDetails(
  job: string,
  { kind, task, attempt }: AttemptId,
  worker: string | undefined,
): OperationDetails["mapreduce:task"] {
  return { job, phase: kind, task, attempt: attempt + 1, worker };
}
