import { QuorateError } from "@quorate/runtime/errors";
import { brandError } from "@quorate/runtime/errors/internal";
import { inspect, types } from "node:util";
import { randomId } from "../broker.ts";
import { encodeBatch, type NewRecord } from "../core/record-batch.ts";
import { type JobState, type PartitionKey, splitKey } from "../core/state.ts";
import { asBuffer } from "../packing.ts";
import { hasCode } from "../queue-error.ts";
import { RETRY_GROUP_HEADER } from "../records.ts";
import type { LeaderLink } from "./leader-link.ts";
import { encodeHeaders } from "./messages.ts";

/** Limits of the dead letter's headers, in characters. */
const MAX_ERROR_LENGTH = 4_096;
const MAX_STACK_LENGTH = 8_192;
const MAX_CAUSES = 5;
const STACK_HEADER = "quorate-error-stack";

/** A handler throws this to dead-letter its job without further attempts. */
export class PermanentJobError extends QuorateError<"permanent"> {
  static {
    brandError(this, "PermanentJobError");
  }

  override readonly name: string = "PermanentJobError";

  constructor(message: string, options?: ErrorOptions) {
    super("permanent", message, options);
  }
}

/** Never throws, although `instanceof` does for a revoked proxy. */
export function isPermanent(thrown: unknown): boolean {
  return types.isNativeError(thrown) && thrown instanceof PermanentJobError;
}

/** Describes any thrown value, followed by its causes. Never throws. */
export function describeFailure(thrown: unknown): string {
  const chain = new Set([thrown]);
  // A Set also visits the values that are added during the iteration.
  for (const each of chain) {
    for (const cause of causesOf(each)) if (chain.size <= MAX_CAUSES) chain.add(cause);
  }
  return [...chain].map(describeOne).join("; caused by ").slice(0, MAX_ERROR_LENGTH);
}

/** Includes the errors of an `AggregateError`, whose own message is often empty. */
function causesOf(thrown: unknown): unknown[] {
  const errors = types.isNativeError(thrown) ? propertyOf(thrown, "errors") : undefined;
  const aggregated: unknown[] = Array.isArray(errors) ? errors.slice(0, MAX_CAUSES) : [];
  return [propertyOf(thrown, "cause"), ...aggregated].filter((cause) => cause !== undefined);
}

function describeOne(thrown: unknown): string {
  if (typeof thrown === "string" && thrown !== "") return thrown.slice(0, MAX_ERROR_LENGTH);
  try {
    // An error, or another object with a `toString` of its own.
    const toString = propertyOf(thrown, "toString");
    const hasText = typeof toString === "function" && !Array.isArray(thrown);
    const text = hasText ? String(thrown) : "";
    if (text !== "" && !text.startsWith("[object ")) return text.slice(0, MAX_ERROR_LENGTH);
  } catch {
    // `inspect` does not call getters, so it may still succeed.
  }
  try {
    return inspect(thrown, { breakLength: Infinity, depth: 2, maxStringLength: MAX_ERROR_LENGTH });
  } catch {
    return "an object that throws when it is read";
  }
}

function propertyOf(value: unknown, name: string): unknown {
  try {
    return typeof value === "object" && value !== null ? Reflect.get(value, name) : undefined;
  } catch {
    return undefined;
  }
}

export interface ReceivedJob {
  readonly key: PartitionKey;
  readonly record: NewRecord & { readonly offset: number };
  readonly state: JobState;
}

export interface FailedJob {
  readonly job: ReceivedJob;
  /** The member that holds the job's lease. */
  readonly member: string;
  readonly attempts: number;
  /** The value that the last attempt threw. */
  readonly error: unknown;
}

interface DeadLetterContext {
  readonly link: LeaderLink;
  readonly topic: string;
  readonly group: string;
  readonly deadLetters: string;
  readonly signal: AbortSignal;
}

/**
 * Atomically finishes a job and appends it to the dead-letter topic, which is created if missing.
 * Returns the warning for the user.
 */
export async function deadLetter(
  { link, topic, group, deadLetters, signal }: DeadLetterContext,
  { job: { key, record }, member, attempts, error }: FailedJob,
): Promise<Error> {
  const { offset } = record;
  const reason = describeFailure(error);
  const stack = propertyOf(error, "stack");
  const origin = `${topic}/${splitKey(key)[1]}/${offset}`;
  const added = {
    "quorate-origin": origin,
    "quorate-group": group,
    "quorate-attempts": `${attempts}`,
    "quorate-error": reason,
    ...(typeof stack === "string" && { [STACK_HEADER]: stack.slice(0, MAX_STACK_LENGTH) }),
  };
  // A job that has been a dead letter before may still have the headers of that failure.
  const replaced = new Set([...Object.keys(added), STACK_HEADER, RETRY_GROUP_HEADER]);
  const kept = record.headers.filter(([name]) => !replaced.has(asBuffer(name).toString()));
  const batch = encodeBatch([{ ...record, headers: [...kept, ...encodeHeaders(added)] }]);
  try {
    await link.call(
      "createTopic",
      { name: deadLetters, id: randomId(link.options.random) },
      { signal },
    );
  } catch (failure) {
    if (!hasCode(failure, "topic-exists")) throw failure;
  }
  await link.call("buryJob", { group, member, key, offset, topic: deadLetters, batch }, { signal });
  return new Error(
    `job ${origin} is in "${deadLetters}" after attempt ${attempts}: ${JSON.stringify(reason)}`,
    { cause: error },
  );
}
