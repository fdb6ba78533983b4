import { CANCELLED, type Outcome } from "../outcome.ts";
import { headerValue, type RawHeaders } from "./raw-handler.ts";

const CONNECT: Outcome = { kind: "failure", reason: "connect" };
const TIMEOUT: Outcome = { kind: "failure", reason: "timeout" };
const RESET: Outcome = { kind: "failure", reason: "reset" };
const ERROR: Outcome = { kind: "failure", reason: "error" };

/** Codes of errors that the caller caused. They do not count against the endpoint. */
const CALLER_CODES: ReadonlySet<string> = new Set([
  "ABORT_ERR",
  "UND_ERR_ABORT",
  "UND_ERR_ABORTED",
  "UND_ERR_DESTROYED",
  "UND_ERR_INVALID_ARG",
  "UND_ERR_INVALID_RETURN_VALUE",
  "UND_ERR_NOT_SUPPORTED",
  "UND_ERR_REQ_CONTENT_LENGTH_MISMATCH",
]);

/** The pool was closed during the request, because its endpoint was removed. */
const POOL_CLOSED = "UND_ERR_CLOSED";

const TIMEOUT_CODES: ReadonlySet<string> = new Set([
  "ETIMEDOUT",
  "UND_ERR_BODY_TIMEOUT",
  "UND_ERR_HEADERS_TIMEOUT",
]);

/** Returns whether the caller caused the error, in which case a retry would fail too. */
export function isCallerError(error: unknown): boolean {
  return Object(error).name === "AbortError" || CALLER_CODES.has(codeOf(error));
}

/**
 * Classifies an error for the balancer. An error from neither undici nor the operating system came
 * from the caller's body, handler or abort signal, and can be any value.
 *
 * @param sent Whether the request had a connection, so that part of it may have arrived.
 */
export function errorOutcome(error: unknown, sent: boolean): Outcome {
  const code = codeOf(error);
  if (isCallerError(error) || code === POOL_CLOSED) return CANCELLED;
  if (!sent) return CONNECT;
  if (TIMEOUT_CODES.has(code)) return TIMEOUT;
  if (code === "UND_ERR_SOCKET" || "syscall" in Object(error)) return RESET;
  return code.startsWith("UND_ERR") || code.startsWith("HPE_") ? ERROR : CANCELLED;
}

/**
 * Classifies an error that occurs after the response headers. A response without Content-Length,
 * such as an event stream or a long poll, can be idle while the endpoint is healthy. A body timeout
 * therefore counts against the endpoint only if it announced bytes that it did not send.
 */
export function bodyErrorOutcome(error: unknown, headers: RawHeaders): Outcome {
  const isIdleStream =
    codeOf(error) === "UND_ERR_BODY_TIMEOUT" &&
    headerValue(headers, "content-length") === undefined;
  return isIdleStream ? CANCELLED : errorOutcome(error, true);
}

function codeOf(error: unknown): string {
  const { code } = Object(error) as { readonly code?: unknown };
  return typeof code === "string" ? code : "";
}
