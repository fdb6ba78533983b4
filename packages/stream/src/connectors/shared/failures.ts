import { inspect } from "node:util";
import { messageOf } from "@quorate/runtime/options/internal";
import { MAX_CAUSES } from "../../base/permanent-failure.ts";
import { StreamError } from "../../base/stream-error.ts";

/** Maximum length of a record or a reason that is quoted in a message. */
const MAX_QUOTED_CHARACTERS = 300;

/** Formats a record for an error message. */
export function describeRecord(record: unknown): string {
  const options = { breakLength: Infinity, maxArrayLength: 10, maxStringLength: 100 };
  return inspect(record, options).slice(0, MAX_QUOTED_CHARACTERS);
}

/**
 * Returns the reason for a failure, without a final period. A connection to a host with several
 * addresses fails with an `AggregateError` that has no message, so its errors are listed instead.
 */
export function reasonOf(error: unknown): string {
  const { message, code, errors } = Object(error) as Partial<AggregateError & { code: string }>;
  const each = Array.isArray(errors) ? errors.map(reasonOf).join(", ") : "";
  const reason = messageOf(message || each || code || error);
  return reason.slice(0, MAX_QUOTED_CHARACTERS).replace(/[.:\s]+$/, "");
}

/** Formats a URL for a message, without the credentials and the query, which may be secret. */
export function describeUrl(url: string): string {
  return url.replace(/^([^/@]*\/\/)?[^/]*@/, "$1").replace(/[?#].*/s, "");
}

/** Returns the error for a checkpointed position that another kind of source stored. */
export function foreignPosition(source: string, id: string): StreamError {
  const message =
    `the checkpoint has a position for source ${id} that ${source} did not store. ` +
    "Give the source a new ID, or start without the checkpoint";
  return new StreamError("incompatible-state", message);
}

/** Returns the error for a sink that has committed a later checkpoint than the run resumes from. */
export function outputAhead(
  output: string,
  committedId: number,
  { location, checkpointId }: { readonly location: string; readonly checkpointId: number },
  remedy: string,
  alternative = "",
): StreamError {
  const start =
    checkpointId === 0 ? "has no checkpoint" : `resumes from checkpoint ${checkpointId}`;
  const message =
    `${output} has the output of checkpoint ${committedId} of ${location}, but the run ${start}, ` +
    `so it would write records again. Put back the latest checkpoints. ${alternative}` +
    `To start over, delete any checkpoints, and ${remedy}`;
  return new StreamError("incompatible-state", message);
}

/** Codes with which Node.js, undici and axios report that a server cannot be reached. */
const NETWORK_CODE =
  /^(ECONN(REFUSED|RESET|ABORTED)|ETIMEDOUT|EPIPE|ENOTFOUND|EAI_AGAIN|E(HOST|NET)UNREACH|UND_ERR_(SOCKET|\w+_TIMEOUT))$/;

/** `DEADLINE_EXCEEDED` and `UNAVAILABLE`. */
const GRPC_OUTAGES: readonly unknown[] = [4, 14];

function isOutageStatus(status: unknown): boolean {
  return typeof status === "number" && (status >= 500 || [401, 403, 408, 429].includes(status));
}

/**
 * Whether an asynchronous `decode` or `encode` failed because of a service that it calls, such as
 * a schema registry. The record is then not invalid, and must not be skipped.
 */
export function isOutage(error: unknown, depth = 0): boolean {
  if (typeof error !== "object" || error === null || depth === MAX_CAUSES) return false;
  const { code, name, status, statusCode, response, $metadata, details, cause } = error as Record<
    string,
    unknown
  >;
  if (code === "unavailable" || name === "TimeoutError" || name === "AbortError") return true;
  if (typeof code === "string" && NETWORK_CODE.test(code)) return true;
  if (typeof details === "string" && GRPC_OUTAGES.includes(code)) return true;
  // HTTP clients disagree about where the status goes.
  const statuses = [
    status,
    statusCode,
    Object(response).status,
    Object(response).statusCode,
    Object($metadata).httpStatusCode,
  ];
  if (statuses.some(isOutageStatus)) return true;
  return isRegistryOutage(error) || isOutage(cause, depth + 1);
}

/**
 * Recognizes the errors with which the schema registry clients report that the registry itself did
 * not respond. For example, a proxy without a backend may respond with 404.
 */
function isRegistryOutage(error: object): boolean {
  const { name, message, status, errorCode, isAxiosError, response } = error as Record<
    string,
    unknown
  >;
  // @confluentinc/schemaregistry: a TLS error or a truncated response, a response without the
  // registry's error code, and a failure of the OAuth server.
  if (isAxiosError === true) return ((response as Response | undefined)?.status ?? 0) < 400;
  if (errorCode === -1 && typeof status === "number") return true;
  if (String(message).startsWith("Failed to get token from server")) return true;
  // @kafkajs/confluent-schema-registry: a response without the registry's message. It reports
  // network errors in the same way, with the status 400.
  return name === "ResponseError" && /- Error, status \d+/.test(String(message));
}

export function outageError(callback: string, cause: unknown): StreamError {
  const message = `a service that ${callback} calls is unavailable: ${reasonOf(cause)}`;
  return new StreamError("unavailable", message, { cause });
}
