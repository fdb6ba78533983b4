import { type ServerResponse, STATUS_CODES } from "node:http";
import { connectionOptions, HOP_BY_HOP, withoutHeaders } from "./hop-by-hop.ts";

/** Alternating header names and values. Several values of one name may come as an array. */
export type RawHeaders = readonly (Buffer | string | readonly string[])[];

/** Returns undici's raw list, which keeps the case of names. With HTTP/2 it has none. */
export function rawHeaders(raw: unknown, parsed: object): RawHeaders {
  return Array.isArray(raw) && raw.length > 0 ? raw : Object.entries(parsed).flat();
}

/** Fields that are dropped from trailers because they affect the message (RFC 9110 §6.5.1). */
const NOT_IN_TRAILERS: ReadonlySet<string> = new Set([
  ...HOP_BY_HOP,
  "authorization",
  "content-encoding",
  "content-length",
  "content-range",
  "content-type",
  "host",
  "set-cookie",
  "trailer",
]);

/** Returns an endpoint's end-to-end headers as alternating names and values. */
export function responseHeaders(raw: RawHeaders, forwardsTrailers: boolean): string[] {
  const headers: string[] = [];
  let listed: readonly string[] = [];
  forEachHeader(raw, (name, lower, value) => {
    if (lower === "connection") listed = [...listed, ...connectionOptions(value)];
    else if (HOP_BY_HOP.has(lower) || (lower === "trailer" && !forwardsTrailers)) return;
    else headers.push(name, value);
  });
  return withoutHeaders(headers, listed);
}

/** A valid reason phrase (RFC 9112 §4): Latin-1 without control characters. */
const REASON = /^[\t\x20-\x7e\x80-\xff]*$/;

function reasonPhrase(status: number, reason: string | undefined): string {
  return reason !== undefined && REASON.test(reason) ? reason : (STATUS_CODES[status] ?? "");
}

/** Serializes a 1xx response. The methods of Node.js cover only some statuses and headers. */
export function informationalHead(
  status: number,
  reason: string,
  headers: readonly string[],
): string {
  let lines = `HTTP/1.1 ${status} ${reasonPhrase(status, reason)}\r\n`;
  for (let at = 0; at < headers.length; at += 2) lines += `${headers[at]}: ${headers[at + 1]}\r\n`;
  return `${lines}\r\n`;
}

const APPENDED = ["set-cookie", "vary"] as const;

/**
 * Writes a response head on top of the headers that middleware has set. Set-Cookie and Vary are
 * appended, and other headers are replaced. A Content-Length from middleware is dropped, because it
 * does not describe this body.
 *
 * Headers are set one by one, because a middleware that wraps `writeHead` may not accept an array.
 *
 * @throws Any error from Node.js or such a middleware. None of `headers` is then set.
 */
export function writeHead(
  response: ServerResponse,
  status: number,
  reason: string | undefined,
  headers: readonly string[],
): void {
  const fields = new Map<string, { readonly name: string; readonly values: string[] }>();
  for (const name of APPENDED) {
    const earlier = response.getHeader(name);
    if (earlier !== undefined) fields.set(name, { name, values: [earlier].flat().map(String) });
  }
  for (let at = 0; at < headers.length; at += 2) {
    const name = headers[at] as string;
    const value = headers[at + 1] as string;
    fields.getOrInsert(name.toLowerCase(), { name, values: [] }).values.push(value);
  }
  // Node.js decodes a Content-Disposition that follows the length as UTF-8, so the length goes last.
  const length = fields.get("content-length");
  fields.delete("content-length");
  if (length) fields.set("content-length", length);
  try {
    if (response.hasHeader("content-length")) response.removeHeader("content-length");
    for (const { name, values } of fields.values()) {
      response.setHeader(name, values.length === 1 ? (values[0] as string) : values);
    }
    // With an Expect header, this call also flushes the head.
    inLatin1(response, () => response.writeHead(status, reasonPhrase(status, reason)));
  } catch (error) {
    if (!response.headersSent) for (const name of fields.keys()) response.removeHeader(name);
    throw error;
  }
}

/** Sends the head without waiting for the body. */
export function flushHead(response: ServerResponse): void {
  inLatin1(response, () => response.flushHeaders());
}

/** Node.js flushes a head in the socket's default encoding, and UTF-8 changes bytes above 127. */
function inLatin1({ socket }: ServerResponse, write: () => void): void {
  socket?.setDefaultEncoding?.("latin1");
  try {
    write();
  } finally {
    socket?.setDefaultEncoding?.("utf8");
  }
}

/** Returns the trailers that may be forwarded, as pairs for `addTrailers`. */
export function responseTrailers(raw: RawHeaders): [string, string][] {
  const trailers: [string, string][] = [];
  forEachHeader(raw, (name, lower, value) => {
    if (!NOT_IN_TRAILERS.has(lower)) trailers.push([name, value]);
  });
  return trailers;
}

/** Returns the value of each line of a header. `wanted` must be in lower case. */
export function headerValues(raw: RawHeaders, wanted: string): readonly string[] {
  const found: string[] = [];
  forEachHeader(raw, (_, lower, value) => {
    if (lower === wanted) found.push(value);
  });
  return found;
}

function forEachHeader(
  raw: RawHeaders,
  visit: (name: string, lower: string, value: string) => void,
): void {
  for (let at = 0; at + 1 < raw.length; at += 2) {
    const name = text(raw[at] as Buffer);
    const lower = name.toLowerCase();
    const value = raw[at + 1] as Buffer | string | readonly string[];
    if (typeof value === "string" || Buffer.isBuffer(value)) visit(name, lower, text(value));
    else for (const one of value) visit(name, lower, one);
  }
}

function text(value: Buffer | string): string {
  return typeof value === "string" ? value : value.toString("latin1");
}
