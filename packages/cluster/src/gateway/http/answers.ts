import { KvError } from "@quorate/kv";
import type { QueueErrorCode } from "@quorate/message-queue";
import { QuorateError } from "@quorate/runtime/errors";
import { messageOf } from "@quorate/runtime/options/internal";
import type { FastifyReply } from "fastify";
import { ClusterError } from "../../cluster-error.ts";
import { tryApplicationLogger } from "../../supervisor/application-logger.ts";
import { createLog, type Log } from "../../supervisor/log.ts";
import { redactError } from "../../supervisor/redaction.ts";
import { isReadMethod } from "./route-name.ts";

/** The response of a route. Create one with `respond` or `problem`. */
export interface ApiResponse {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  /** Serialized JSON. */
  readonly body: string | Uint8Array;
  /** Time that the handler took, in ms. Present only in responses from `callApi`. */
  readonly workedMs?: number;
}

/** A machine-readable error response, as defined by RFC 9457. */
export interface Problem {
  readonly status: number;
  readonly title: string;
  readonly detail: string;
  /** Extension members, which depend on the kind of problem. */
  readonly [extension: string]: unknown;
}

const JSON_TYPE = "application/json; charset=utf-8";
const PROBLEM_TYPE = { "content-type": "application/problem+json" };
/** An election usually finishes within one second. */
const RETRY_AFTER = { "retry-after": "1" };
/** `ClusterError` codes that are caused by the request. */
const CLIENT_ERROR_CODES = ["invalid-option", "bad-input"];
/** Lock errors that contention or an outage causes, as opposed to a bug in the handler. */
const TRANSIENT_LOCK_ERRORS: readonly unknown[] = [
  "acquire-timeout",
  "lock-lost",
  "session-expired",
  "unreachable",
  "overloaded",
  "stopped",
];
/** Queue errors that the application must correct, as opposed to an outage or a full queue. */
const QUEUE_USAGE_ERRORS: readonly unknown[] = [
  "invalid-option",
  "invalid-name",
  "invalid-partitions",
  "unknown-topic",
  "unknown-group",
  "topic-exists",
  "group-in-use",
  "other-protocol",
  "not-empty",
  "out-of-range",
  "undecodable",
  "corrupt",
] satisfies QueueErrorCode[];

/**
 * Creates a response with `value` as its JSON body. `undefined` gives an empty body. A `Map` is
 * sent as an object, and a `Set` as an array.
 */
export function respond(
  status: number,
  value: unknown,
  headers: Readonly<Record<string, string>> = {},
): ApiResponse {
  let body = JSON.stringify(value) ?? "";
  // A Map, Set or Promise serializes as "{}". The replacer is slow, so it runs only in that case.
  if (body.includes("{}")) body = JSON.stringify(value, replaceOpaque);
  return { status, headers: { "content-type": JSON_TYPE, ...plainHeaders(headers) }, body };
}

function replaceOpaque(key: string, value: unknown): unknown {
  if (value instanceof Set) return [...value];
  const subject = key === "" ? "the value of respond" : `${key} in the value of respond`;
  if (value instanceof Promise) {
    value.catch(() => {}); // An unhandled rejection would end the service.
    throw new TypeError(`${subject} is a promise; await it first`);
  }
  if (!(value instanceof Map)) return value;
  if ([...value.keys()].every((each) => typeof each !== "object")) return Object.fromEntries(value);
  throw new TypeError(`${subject} is a Map with objects as keys; convert it to an array`);
}

/** Converts a `Headers` or a `Map`, which would otherwise be serialized as an empty object. */
export function plainHeaders(
  headers: ApiResponse["headers"] | Iterable<readonly [string, string]>,
): ApiResponse["headers"] {
  if (!(Symbol.iterator in Object(headers))) return headers as ApiResponse["headers"];
  const entries = [...(headers as Iterable<readonly [string, string]>)];
  if (new Map(entries).size === entries.length) return Object.fromEntries(entries);
  throw new TypeError("a response can have each header, including Set-Cookie, only once");
}

/** Creates an error response with a problem document. A 503 includes `Retry-After`. */
export function problem(
  status: number,
  detail: string,
  extensions: Readonly<Record<string, unknown>> = {},
): ApiResponse & { readonly body: string } {
  // Every node loads this file, and an import of `node:http` would also load Node's fetch client.
  const title = process.getBuiltinModule("node:http").STATUS_CODES[status] ?? "Error";
  const document: Problem = { status, title, detail, ...extensions };
  const headers = status === 503 ? { ...PROBLEM_TYPE, ...RETRY_AFTER } : PROBLEM_TYPE;
  return { status, headers, body: JSON.stringify(document) };
}

/** An error whose status and message are sent to the client. */
export function clientError(message: string, statusCode = 400): Error {
  return Object.assign(new Error(message), { statusCode, expose: true });
}

/** The response to a write that may or may not have been applied. */
export function unknownOutcome(reason: string): ApiResponse {
  const detail = `the outcome is unknown (${reason}): the write may have been applied, or may still be applied`;
  return problem(504, detail, { outcome: "unknown" });
}

/** The response to a request whose handler is still running. */
export function timedOut(method: string, timeoutMs: number): ApiResponse {
  const reason = `the handler exceeded requestTimeoutMs, ${timeoutMs} ms`;
  return isReadMethod(method) ? problem(504, reason) : unknownOutcome(reason);
}

/** A write that did not commit, as an exception that carries its response. */
export class UncommittedWrite extends Error {
  override readonly name = "UncommittedWrite";
  readonly response: ApiResponse;

  constructor(reason: string, response: ApiResponse) {
    super(`the write did not commit: ${reason}`);
    this.response = response;
  }

  /** The response is 504 unless this write was rejected, and the request made no other write. */
  get mayHaveBeenApplied(): boolean {
    return this.response.status === 504;
  }

  /** Hono's default error handler calls this. */
  getResponse(): Response {
    return toResponse(this.response);
  }
}

function toResponse({ status, headers, body }: ApiResponse): Response {
  return new Response(body as string, { status, headers });
}

/** The route that threw, and where to report it. */
interface FailedRoute {
  readonly method: string;
  /** The route's pattern. The actual URL is not logged, because it may contain secrets. */
  readonly url: string;
  /** Whether the route changes no data, whatever its method. */
  readonly isReadOnly?: boolean;
  readonly log?: Pick<Log, "error"> | undefined;
}

/**
 * Converts whatever a route threw into a response. Client errors and cluster failures are reported
 * with their message. Anything else is a bug: it is logged with its stack, and the client gets 500
 * without details.
 */
export function responseToError(error: unknown, route: FailedRoute): ApiResponse {
  if (error instanceof UncommittedWrite) return error.response;
  const { method, isReadOnly = false } = route;
  const { code, statusCode, expose } = Object(error) as Readonly<Record<string, unknown>>;
  const isRead = isReadOnly || isReadMethod(method);
  // Checks the name instead of the class, so that this module does not load the queue package.
  const isQueueError = error instanceof QuorateError && error.name === "QueueError";
  if (isQueueError && code === "too-large") return problem(413, error.message);
  const isStoreFailure =
    (isQueueError && !QUEUE_USAGE_ERRORS.includes(code)) ||
    isTransientLockError(error) ||
    (error instanceof QuorateError && (code === "unavailable" || code === "unknown")) ||
    (error instanceof KvError && code !== "invalid-option");
  if (isStoreFailure) {
    // An outage shows in the cluster's status. A closed or full queue does not, so it is logged.
    if (isQueueError && code !== "unavailable" && code !== "unknown") logFailure(error, route);
    // The handler may have committed a write before the call that failed.
    if (!isRead) return unknownOutcome(messageOf(error));
    const prefix = isTransientLockError(error) ? "" : "the cluster is unavailable: ";
    return problem(503, prefix + messageOf(error));
  }
  if (code === "unavailable") {
    // Another library's message is not meant for the client.
    logFailure(error, route);
    const reason = "a dependency is unavailable; the server's log has the details";
    return isRead ? problem(503, reason) : unknownOutcome(reason);
  }
  if (error instanceof ClusterError) {
    if (CLIENT_ERROR_CODES.includes(error.code)) return problem(400, error.message);
    if (isRead) return problem(503, error.message);
    return problem(504, error.message, { outcome: "unknown" });
  }
  if (code === "FST_ERR_CTP_INVALID_MEDIA_TYPE") {
    return problem(415, "unsupported media type; send JSON with Content-Type: application/json");
  }
  // An SDK's error has the status and the text of another server's response.
  const isForClient = expose === true || String(code).startsWith("FST_");
  if (isForClient && typeof statusCode === "number" && statusCode >= 400 && statusCode < 500) {
    return problem(statusCode, messageOf(error));
  }
  logFailure(error, route);
  const detail = "internal error; the server's log has the details";
  return problem(500, detail, isRead ? {} : { outcome: "unknown" });
}

function logFailure(error: unknown, { method, url, log }: FailedRoute): void {
  const logged = error instanceof Error ? error : messageOf(error);
  const message = `${method} ${url} failed`;
  const err = error instanceof Error ? redactError(error) : logged;
  if (log || !tryApplicationLogger("error", "QUORATE_REQUEST_FAILED", message, { err })) {
    (log ?? standardErrorLog()).error(message, { error: logged });
  }
}

/**
 * Converts what a handler threw into a problem document. If a store, the queue or a lock is
 * unavailable, a read gets 503, and a write gets 504 because it may have been applied. A message that
 * is too large for the queue gives 413. An error with a `getResponse` method, such as Hono's
 * `HTTPException`, supplies its own response, and one with `expose: true` its 4xx `statusCode`. Any other error is logged and gives 500.
 *
 * @example
 * ```ts fragment
 * app.onError((error, c) => errorResponse(error, c.req.raw));
 * ```
 */
export function errorResponse(error: unknown, request: Pick<Request, "method" | "url">): Response {
  const thrown = Object(error) as { getResponse?(): Response };
  if (typeof thrown.getResponse === "function") return thrown.getResponse();
  return toResponse(responseToError(error, { method: request.method, url: pathForLog(request) }));
}

/** Returns only the first segment of the path, because the rest may contain secrets. */
export function pathForLog({ url }: Pick<Request, "url">): string {
  return new URL(url).pathname.replace(/^(\/[^/]*)\/.*/, "$1/*");
}

/** Checks the name instead of the class, so that this module does not load the lock package. */
function isTransientLockError(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  const isLockError = ["LockError", "AcquireTimeout", "LockLost"].includes(error.name);
  return isLockError && TRANSIENT_LOCK_ERRORS.includes(Reflect.get(error, "code"));
}

let defaultLog: Log | undefined;

function standardErrorLog(): Log {
  return (defaultLog ??= createLog({ write: (line) => void process.stderr.write(line) }));
}

export function sendAnswer(
  reply: FastifyReply,
  { status, headers, body }: ApiResponse,
): FastifyReply {
  return reply.code(status).headers(headers).send(body);
}

export function sendProblem(
  reply: FastifyReply,
  status: number,
  detail: string,
  extensions: Readonly<Record<string, unknown>> = {},
): FastifyReply {
  return sendAnswer(reply, problem(status, detail, extensions));
}
