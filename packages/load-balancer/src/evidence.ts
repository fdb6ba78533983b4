// Classifies errors, statuses and aborts for `execute`, the dispatcher and the proxy.
import type { Endpoint } from "./endpoint.ts";
import { CANCELLED, type Outcome, SUCCESS } from "./outcome.ts";

type Reason = (Outcome & { readonly kind: "failure" })["reason"];

/** The properties that are read from a thrown value. It may come from another realm. */
interface ErrorLike {
  readonly name?: unknown;
  readonly message?: unknown;
  readonly code?: unknown;
  readonly syscall?: unknown;
  readonly hostname?: unknown;
  readonly address?: unknown;
  readonly port?: unknown;
  readonly errors?: unknown;
  readonly cause?: unknown;
  readonly severity?: unknown;
  readonly details?: unknown;
  readonly status?: unknown;
  readonly statusCode?: unknown;
  readonly response?: { readonly status?: unknown; readonly statusCode?: unknown } | null;
}

/**
 * Error codes of Node.js sockets, undici, axios and `@quorate/transport`. A code maps to `connect`
 * only if it proves that no handler received the request.
 */
const REASONS: ReadonlyMap<unknown, Reason> = new Map<unknown, Reason>([
  ["ECONNREFUSED", "connect"],
  ["ENOTFOUND", "connect"],
  ["EAI_AGAIN", "connect"],
  ["EHOSTUNREACH", "connect"],
  ["ENETUNREACH", "connect"],
  ["UND_ERR_CONNECT_TIMEOUT", "connect"],
  ["ETIMEDOUT", "timeout"],
  ["ECONNABORTED", "timeout"],
  ["UND_ERR_HEADERS_TIMEOUT", "timeout"],
  ["UND_ERR_BODY_TIMEOUT", "timeout"],
  ["ECONNRESET", "reset"],
  ["EPIPE", "reset"],
  ["UND_ERR_SOCKET", "reset"],
  ["unreachable", "connect"],
  ["refused", "connect"],
  ["unknown-peer", "connect"],
  ["no-handler", "connect"],
  ["overloaded", "connect"],
  ["timeout", "timeout"],
  ["connection-lost", "reset"],
]);

/** Codes of mistakes in the calling code, which would fail the same way on every endpoint. */
const PROGRAMMING_ERRORS: ReadonlySet<unknown> = new Set([
  "ERR_INVALID_ARG_TYPE",
  "ERR_INVALID_ARG_VALUE",
  "UND_ERR_INVALID_ARG",
]);

/** Codes with which undici reports what its caller did. */
const CALLER_CODES: ReadonlySet<unknown> = new Set([
  ...PROGRAMMING_ERRORS,
  "ABORT_ERR",
  "UND_ERR_ABORT",
  "UND_ERR_ABORTED",
  "UND_ERR_DESTROYED",
  "UND_ERR_INVALID_RETURN_VALUE",
  "UND_ERR_NOT_SUPPORTED",
  "UND_ERR_REQ_CONTENT_LENGTH_MISMATCH",
]);

/** The pool was closed during the request, because its endpoint was removed. */
const POOL_CLOSED = "UND_ERR_CLOSED";

/** The SQLSTATE classes of invalid data, violated constraints and invalid statements. */
const SQL_REQUEST_ERROR = /^(?:22|23|42)[\dA-Z]{3}$/;
/** The class of invalid statements. It includes unknown tables and missing privileges. */
const SQL_STATEMENT_ERROR = /^42[\dA-Z]{3}$/;

/** The gRPC codes that reject a request, with the HTTP statuses that `google.rpc.Code` gives them. */
const GRPC_STATUSES: ReadonlyMap<unknown, number> = new Map([
  [3, 400],
  [5, 404],
  [6, 409],
  [7, 403],
  [9, 400],
  [11, 400],
  [16, 401],
]);

/**
 * A cancellation that yields no latency sample, because the caller caused the wait. The balancer
 * tells it from `CANCELLED` by identity.
 */
export const EXCUSED: Outcome = { kind: "cancelled" };
const CONNECT: Outcome = { kind: "failure", reason: "connect" };
export const TIMEOUT: Outcome = { kind: "failure", reason: "timeout" };
const RESET: Outcome = { kind: "failure", reason: "reset" };
const ERROR: Outcome = { kind: "failure", reason: "error" };

/** The server rejected the request unhandled. It did work for it, so retries need the budget. */
const OVERLOADED: Outcome = { kind: "failure", reason: "connect", status: 503 };

const MAX_CAUSE_DEPTH = 5;

const IPV4 = /^\d+(?:\.\d+){3}$/;
/** undici reports the address of a connect timeout only in its message. */
const TIMED_OUT = /attempted address(?:es)?: (\S+):(\d+)/;

/** Classifies an error by its `code` or that of its causes. Returns `error` for an unknown one. */
export function failureReason(error: unknown): Reason {
  const chain = causeChain(error);
  for (const { code, name } of chain) {
    const reason = REASONS.get(code);
    // A host can also become unreachable after the request was sent.
    if (reason === "connect" && chain.some(isTransferError)) return "reset";
    if (reason !== undefined) return reason;
    if (name === "TimeoutError") return "timeout";
  }
  return "error";
}

/**
 * Whether a failure to connect concerns another server than the endpoint, as after a redirect. The
 * error has only the address that a name resolved to, so for a name just the ports are compared.
 */
export function namesOtherServer(error: unknown, { host, port }: Endpoint): boolean {
  const chain = causeChain(error);
  const code = chain.find((link) => REASONS.has(link.code))?.code;
  // Clients such as axios copy the code of their cause, and Node.js aggregates a name's addresses.
  return chain
    .filter((link) => link.code === code)
    .flatMap((link) => (Array.isArray(link.errors) ? (link.errors as ErrorLike[]) : [link]))
    .some(({ hostname, address, port: failedPort, message }) => {
      if (typeof hostname === "string") return hostname.toLowerCase() !== host?.toLowerCase();
      const [, tried = address, triedPort = failedPort] = TIMED_OUT.exec(String(message)) ?? [];
      if (triedPort !== undefined && Number(triedPort) !== port) return true;
      return tried !== undefined && IPV4.test(host) && tried !== host;
    });
}

/** 501 and 505 reject a kind of request, so they do not indicate an unhealthy endpoint. */
export function isServerFailure(status: number): boolean {
  return status >= 500 && status !== 501 && status !== 505;
}

/** The outcome of a response that is not a failure. The status marks it as a rejection. */
export function responseOutcome(status: number | undefined): Outcome {
  return status === undefined || status < 400 ? SUCCESS : { kind: "success", status };
}

/** The default classification of a value returned in `execute`, which may be an HTTP response. */
export function returnedOutcome(value: unknown): Outcome {
  const isResponse = typeof value === "object" && value !== null && "headers" in value;
  return isResponse ? responseOutcome(httpStatus(value as ErrorLike)) : SUCCESS;
}

/**
 * The default classification of a value thrown in `execute`. Clients also throw for status 404 or
 * a duplicate key, which are valid responses from a healthy endpoint.
 */
export function thrownOutcome(error: unknown): Outcome {
  const chain = causeChain(error);
  const status = chain
    .map((link) => httpStatus(link) ?? rejectionStatus(link))
    .find((found) => found !== undefined);
  if (status !== undefined) {
    if (isServerFailure(status)) return { kind: "failure", reason: "status", status };
    return { kind: "success", status };
  }
  if (chain.some(isProgrammingError)) return CANCELLED;
  if (chain.some(({ code }) => code === "overloaded")) return OVERLOADED;
  return { kind: "failure", reason: failureReason(error) };
}

/** Whether another endpoint may accept a rejected request, as when a replica's schema lags. */
export function dependsOnEndpoint(error: unknown): boolean {
  return causeChain(error).some(
    ({ code, severity }) => severity !== undefined && SQL_STATEMENT_ERROR.test(String(code)),
  );
}

/**
 * Classifies an error that undici reports. An unknown one belongs to the endpoint, so the errors of
 * the caller's own body, handler and signal must not be passed here.
 *
 * @param sent Whether the request had a connection, so that part of it may have arrived.
 */
export function transportOutcome(error: unknown, sent: boolean): Outcome {
  const { code, syscall } = Object(error) as ErrorLike;
  if (isCallerError(error) || code === POOL_CLOSED) return CANCELLED;
  if (!sent) return CONNECT;
  if (isTimeout(error)) return TIMEOUT;
  return REASONS.get(code) === "reset" || syscall !== undefined ? RESET : ERROR;
}

/** Whether undici's caller caused the error, in which case a retry would fail too. */
export function isCallerError(error: unknown): boolean {
  const { name, code } = Object(error) as ErrorLike;
  // NotReadableError: the file behind a `Blob` in the body has changed.
  return name === "AbortError" || name === "NotReadableError" || CALLER_CODES.has(code);
}

/**
 * Classifies an attempt that the caller's signal aborted. A deadline counts against the first
 * attempt only, because a later one had only the remaining time.
 */
export function abortOutcome(reason: unknown, attemptNumber: number): Outcome {
  return attemptNumber === 1 && isTimeout(reason) ? TIMEOUT : CANCELLED;
}

/** Whether an error or one of its causes reports a timeout, also of an attempt to connect. */
export function isTimeout(error: unknown): boolean {
  return causeChain(error).some(
    ({ name, code }) =>
      name === "TimeoutError" ||
      code === "UND_ERR_CONNECT_TIMEOUT" ||
      REASONS.get(code) === "timeout",
  );
}

/** The error of an attempt that exceeded `attemptTimeoutMs`. */
export function attemptTimeoutError({ id }: Endpoint, timeoutMs: number): Error {
  const message = `${id} did not respond within ${timeoutMs} ms (attemptTimeoutMs)`;
  return new DOMException(message, "TimeoutError");
}

function causeChain(error: unknown): readonly ErrorLike[] {
  const chain: ErrorLike[] = [];
  let current = error;
  while (typeof current === "object" && current !== null && chain.length < MAX_CAUSE_DEPTH) {
    chain.push(current);
    current = (current as ErrorLike).cause;
  }
  return chain;
}

/** Ignores 2xx statuses: an error that carries one occurred while reading the body. */
function httpStatus({ response, status, statusCode }: ErrorLike): number | undefined {
  const found = response?.status ?? response?.statusCode ?? statusCode ?? status;
  return typeof found === "number" && found >= 300 && found <= 599 ? found : undefined;
}

/** The equivalent HTTP status, if PostgreSQL or a gRPC server rejected the request itself. */
function rejectionStatus({ code, severity, details }: ErrorLike): number | undefined {
  if (typeof details === "string") return GRPC_STATUSES.get(code);
  return severity !== undefined && SQL_REQUEST_ERROR.test(String(code)) ? 400 : undefined;
}

function isTransferError({ syscall }: ErrorLike): boolean {
  return syscall === "read" || syscall === "write";
}

function isProgrammingError({ name, code }: ErrorLike): boolean {
  return name === "ReferenceError" || PROGRAMMING_ERRORS.has(code);
}
