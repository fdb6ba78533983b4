// The operations that a client publishes, and the headers that carry a trace from one to the other.
import type { ContextChange, TraceHeaders } from "@quorate/runtime/tracing";
import { OperationChannel } from "@quorate/runtime/tracing/internal";
import type { NewRecord } from "../core/record-batch.ts";
import { splitKey } from "../core/state.ts";
import { asBuffer } from "../packing.ts";
import type { ReceivedJob } from "./job-failure.ts";
import type { JobRun } from "./job-run.ts";
import { encodeHeaders, headersOf, JOB_ID_HEADER, type NewMessage } from "./messages.ts";
import type { PublishOutcome } from "./publisher.ts";

export const PUBLISH: OperationChannel<"queue:publish"> = new OperationChannel("queue:publish");
export const JOB: OperationChannel<"queue:job"> = new OperationChannel("queue:job");

/**
 * The number of running jobs that received each `traceparent`. A handler that publishes its job's
 * headers does not mean to link the new job to the publisher of the old one.
 *
 * A copied header is an ordinary string, so forwarding is a guess: a `traceparent` counts as
 * forwarded while a job that received it runs. The map is process-wide because a handler can publish
 * through any client. A wrong guess changes only the trace headers.
 */
const receivedByJobs = new Map<string | undefined, number>();

/** @param message May be invalid, which `publish` then reports. */
export function tracePublish(
  topic: string,
  message: NewMessage<unknown> | undefined,
  publish: (headers: TraceHeaders | undefined) => Promise<PublishOutcome>,
): Promise<PublishOutcome> {
  const details = { topic, key: message?.key ?? undefined, jobId: message?.jobId, count: 1 };
  return PUBLISH.trace(details, async (operation) => {
    const outcome = await publish(operation.headers);
    if (outcome.kind !== "committed") operation.failure = outcome.reason;
    return outcome;
  });
}

/** Returns `record` with those of the trace's headers that its publisher has not set. */
export function withTraceHeaders(given: NewRecord, trace: TraceHeaders): NewRecord {
  const isForwarded = trace["traceparent"] && receivedByJobs.has(headersOf(given)["traceparent"]);
  const isOld = (name: string): boolean => name === "traceparent" || name === "tracestate";
  const record = isForwarded
    ? { ...given, headers: given.headers.filter(([name]) => !isOld(asBuffer(name).toString())) }
    : given;
  const own = new Set(Object.keys(headersOf(record)));
  // A `tracestate` describes the `traceparent` that it came with.
  if (own.has("traceparent")) own.add("tracestate");
  const added = Object.entries(trace).filter(
    ([name, value]) => typeof value === "string" && !own.has(name) && !name.startsWith("quorate-"),
  );
  // They come first, because a dead letter's last headers are read as describing its failure.
  return { ...record, headers: [...encodeHeaders(Object.fromEntries(added)), ...record.headers] };
}

export interface TracedJob {
  readonly returned: Promise<void>;
  readonly operation: ContextChange;
}

/**
 * Calls `start` in the scope of a new operation, and returns its result with the operation. That
 * ends with the outcome of `run`, which may be decided before the handler returns.
 */
export function traceJob(
  source: { readonly topic: string; readonly group: string; readonly attempt: number },
  { key, record }: ReceivedJob,
  run: JobRun,
  start: () => Promise<void>,
): TracedJob {
  const details = {
    ...source,
    key: record.key ? asBuffer(record.key).toString() : undefined,
    partition: splitKey(key)[1],
    offset: record.offset,
  };
  const headers = headersOf({
    ...record,
    headers: record.headers.filter(([, value]) => value !== null),
  });
  let traced!: TracedJob;
  JOB.trace(
    { ...details, jobId: headers[JOB_ID_HEADER] },
    async (operation) => {
      countReceived(headers["traceparent"], 1);
      traced = { returned: start(), operation };
      const outcome = await run.outcome;
      countReceived(headers["traceparent"], -1);
      if (outcome.kind === "failed") throw outcome.error;
      if (outcome.kind !== "succeeded") operation.failure = outcome.kind;
    },
    headers,
  ).catch(() => {}); // The runner handles the outcome.
  return traced;
}

function countReceived(traceparent: string | undefined, change: 1 | -1): void {
  if (traceparent === undefined) return;
  const count = (receivedByJobs.get(traceparent) ?? 0) + change;
  if (count > 0) receivedByJobs.set(traceparent, count);
  else receivedByJobs.delete(traceparent);
}
