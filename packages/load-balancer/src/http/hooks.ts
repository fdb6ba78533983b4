import { type IncomingMessage, validateHeaderValue } from "node:http";
import { Headers } from "undici";
import type { Endpoint } from "../endpoint.ts";
import { synchronous } from "../synchronous.ts";
import { RefusedRequest } from "./error-response.ts";
import { HOP_BY_HOP } from "./hop-by-hop.ts";
import { NOT_COPIED } from "./request-headers.ts";
import { headerValues } from "./response-headers.ts";

/** The request that is about to be sent to an endpoint. `rewriteRequest` changes it in place. */
export interface UpstreamRequest {
  /** Path and query. Must start with "/". */
  path: string;
  /** Includes the forwarding headers. Content-Length and hop-by-hop headers cannot be set. */
  readonly headers: Headers;
  /** Set this to replace the client's body. The replacement is sent without Content-Encoding. */
  body?: string | Uint8Array;
}

/** The head of an endpoint's response. `rewriteResponse` changes it in place. */
export interface UpstreamResponse {
  /** May be set to an integer from 200 to 599. A status of 101 cannot be changed. */
  status: number;
  /** Content-Length and hop-by-hop headers cannot be changed. */
  readonly headers: Headers;
  /** The endpoint that sent the response. */
  readonly endpoint: Endpoint;
}

export type Hook<Message> = (message: Message, request: IncomingMessage) => void;

const NOT_SET_IN_RESPONSES: ReadonlySet<string> = new Set([...HOP_BY_HOP, "content-length"]);
const PATH = /^\/[\x21-\xff]*$/;

/** The parts of a request that a hook can change. Header names and values alternate. */
export interface RequestParts {
  readonly path: string;
  readonly headers: string[];
  readonly body?: Uint8Array;
}

/** @throws {RefusedRequest} 500 if the hook throws or leaves an invalid request. */
export function runRequestHook(
  hook: Hook<UpstreamRequest>,
  { path, headers }: RequestParts,
  request: IncomingMessage,
): RequestParts {
  try {
    const message: UpstreamRequest = { path, headers: toHeaders(headers) };
    synchronous("rewriteRequest", hook(message, request));
    if (!PATH.test(message.path)) {
      throw new TypeError('path must start with "/" and be percent-encoded');
    }
    const body = typeof message.body === "string" ? Buffer.from(message.body) : message.body;
    if (body === undefined) {
      return { path: message.path, headers: toList(message.headers, NOT_COPIED) };
    }
    if (!ArrayBuffer.isView(body)) throw new TypeError("body must be a string or a Uint8Array");
    message.headers.delete("content-encoding");
    return { path: message.path, headers: toList(message.headers, NOT_COPIED), body };
  } catch (cause) {
    throw new RefusedRequest(500, "the rewriteRequest hook failed", { cause });
  }
}

/** @throws {RefusedRequest} 500 if the hook throws or leaves an invalid response. */
export function runResponseHook(
  hook: Hook<UpstreamResponse>,
  status: number,
  headers: readonly string[],
  endpoint: Endpoint,
  request: IncomingMessage,
): { readonly status: number; readonly headers: string[] } {
  try {
    const message: UpstreamResponse = { status, headers: toHeaders(headers), endpoint };
    synchronous("rewriteResponse", hook(message, request));
    const next = message.status;
    const isChanged = next !== status;
    if (isChanged && (status === 101 || !Number.isInteger(next) || next < 200 || next > 599)) {
      throw new RangeError(`cannot change the status from ${status} to ${next}`);
    }
    const list = toList(message.headers, NOT_SET_IN_RESPONSES);
    const [length] = headerValues(headers, "content-length");
    // With 204 and 304, Content-Length does not describe the bytes that follow.
    const isLengthStale = isChanged && [status, next].some((one) => one === 204 || one === 304);
    if (length !== undefined && !isLengthStale) list.push("content-length", length);
    return { status: next, headers: list };
  } catch (cause) {
    throw new RefusedRequest(500, "the rewriteResponse hook failed", { cause });
  }
}

function toHeaders(list: readonly string[]): Headers {
  const headers = new Headers();
  for (let at = 0; at < list.length; at += 2) {
    headers.append(list[at] as string, list[at + 1] as string);
  }
  return headers;
}

function toList(headers: Headers, excluded: ReadonlySet<string>): string[] {
  const list: string[] = [];
  for (const [name, value] of headers) {
    if (excluded.has(name)) continue;
    // `Headers` accepts control characters that HTTP/1.1 does not.
    validateHeaderValue(name, value);
    list.push(name, value);
  }
  return list;
}
