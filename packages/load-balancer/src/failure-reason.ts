import { CANCELLED, type Outcome } from "./outcome.ts";

type Reason = (Outcome & { readonly kind: "failure" })["reason"];

/** The properties that are read from a thrown value. It may come from another realm. */
interface ErrorLike {
  readonly name?: unknown;
  readonly message?: unknown;
  readonly code?: unknown;
  readonly syscall?: unknown;
  readonly cause?: unknown;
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

/** The server rejected the request unhandled. It did work for it, so retries need the budget. */
const OVERLOADED: Outcome = { kind: "failure", reason: "connect", status: 503 };

const MAX_CAUSE_DEPTH = 5;

/**
 * Classifies an error by its `code` or that of its causes. Returns `error` for an unknown one.
 *
 * @internal
 */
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
 * The default classification of a value thrown in `execute`. HTTP clients such as axios, got and ky
 * throw for status 404, which is a valid response from a healthy endpoint.
 */
export function thrownOutcome(error: unknown): Outcome {
  const chain = causeChain(error);
  const status = chain.map(httpStatus).find((found) => found !== undefined);
  if (status !== undefined) {
    const isServerFailure = status >= 500 && status !== 501 && status !== 505;
    if (isServerFailure) return { kind: "failure", reason: "status", status };
    return { kind: "success", status };
  }
  if (chain.some(isProgrammingError)) return CANCELLED;
  if (chain.some(({ code }) => code === "overloaded")) return OVERLOADED;
  return { kind: "failure", reason: failureReason(error) };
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

function isTransferError({ syscall }: ErrorLike): boolean {
  return syscall === "read" || syscall === "write";
}

function isProgrammingError({ name, code }: ErrorLike): boolean {
  return name === "ReferenceError" || PROGRAMMING_ERRORS.has(code);
}
