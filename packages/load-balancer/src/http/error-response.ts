import { type IncomingMessage, type ServerResponse, STATUS_CODES } from "node:http";
import { isTimeout } from "../evidence.ts";
import { LoadBalancerError } from "../load-balancer-error.ts";
import { writeHead } from "./response-headers.ts";

/** An error that the proxy itself raises. The client receives its status and its message. */
export class RefusedRequest extends Error {
  override readonly name = "RefusedRequest";
  readonly status: number;

  constructor(status: number, message: string, options?: ErrorOptions) {
    super(message, options);
    this.status = status;
  }
}

/** Codes with which undici rejects a request that it cannot send. */
const INVALID_REQUEST_CODES: ReadonlySet<unknown> = new Set([
  "UND_ERR_INVALID_ARG",
  "UND_ERR_NOT_SUPPORTED",
]);

/** After these statuses it is unclear where the next request starts, so the connection closes. */
const FRAMING_STATUSES: ReadonlySet<number> = new Set([400, 501]);

/**
 * Returns the status for a request that got no response from an endpoint: 503 if the balancer
 * rejected it, 504 for a timeout, 400 if it cannot be forwarded, and otherwise 502.
 */
export function errorStatus(error: Error): number {
  if (error instanceof RefusedRequest) return error.status;
  if (error instanceof LoadBalancerError) return 503;
  if (isTimeout(error)) return 504;
  const { code } = error as { readonly code?: unknown };
  return INVALID_REQUEST_CODES.has(code) ? 400 : 502;
}

/**
 * Sends a one-line error response, and never throws. Only the message of a `RefusedRequest` is
 * included, because other errors may reveal internal addresses.
 */
export function sendError(
  request: IncomingMessage,
  response: ServerResponse,
  status: number,
  error: Error,
): void {
  const name = STATUS_CODES[status] ?? "Error";
  const reason = error instanceof RefusedRequest ? `: ${error.message}` : "";
  const text = `${status} ${name}${reason}\n`;
  const closes = FRAMING_STATUSES.has(status) && !request.complete;
  const length = String(Buffer.byteLength(text));
  const headers = ["content-type", "text/plain; charset=utf-8", "content-length", length];
  if (closes) headers.push("connection", "close");
  try {
    writeHead(response, status, name, headers);
    if (request.method !== "HEAD") response.write(text);
    if (closes) response.end();
    else endAfterUpload(request, response);
  } catch {
    // The head was already sent, or a middleware's `writeHead` threw. The client must not hang.
    response.destroy();
  }
}

/**
 * Ends a response, possibly while the client is still uploading, and discards the rest of the
 * upload. Closing a connection with unread bytes resets it, and the client may lose the response.
 * If the connection is going to close, the response therefore ends after the upload, provided that
 * the client can detect its end from Content-Length and is not waiting for 100 Continue.
 */
export function endAfterUpload(request: IncomingMessage, response: ServerResponse): void {
  const isUploading =
    !request.complete && !request.destroyed && request.headers.expect === undefined;
  const closes = !response.shouldKeepAlive && request.httpVersionMajor < 2;
  request.resume();
  if (isUploading && response.hasHeader("content-length") && closes) {
    request.once("close", () => response.end());
  } else {
    response.end();
  }
}
