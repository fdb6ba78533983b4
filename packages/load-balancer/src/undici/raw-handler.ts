import type { Duplex } from "node:stream";
import type { Endpoint } from "../endpoint.ts";

/** Alternating header names and values. Several values of one name may come as an array. */
export type RawHeaders = readonly (Buffer | string | readonly Buffer[])[];

/** Headers by lowercase name. */
export type ParsedHeaders = Record<string, string | string[] | undefined>;

/**
 * The handler interface that undici 7 uses internally, as does `fetch` in Node.js up to 25. This
 * package uses it instead of the newer controller interface because it leaves headers unparsed.
 *
 * The `parsed` arguments are our extension. They are present if undici has already parsed the
 * headers, and include the changes that interceptors have made.
 */
export interface RawHandler {
  onConnect(abort: (reason?: Error) => void, context?: unknown): void;
  /** Our extension. Called with the responding endpoint, before `onHeaders` or `onUpgrade`. */
  onEndpoint?(endpoint: Endpoint): void;
  onResponseStarted?(): void;
  /** Also called for 1xx responses. Returning false pauses the body until `resume` is called. */
  onHeaders(
    status: number,
    headers: RawHeaders,
    resume: () => void,
    statusText: string,
    parsed?: ParsedHeaders,
  ): boolean | void;
  onData(chunk: Buffer): boolean | void;
  onComplete(trailers: RawHeaders | null, parsed?: ParsedHeaders): void;
  onError(error: Error): void;
  onUpgrade?(
    status: number,
    headers: RawHeaders | null,
    socket: Duplex,
    parsed?: ParsedHeaders,
  ): void;
  onBodySent?(chunk: unknown, total?: number): void;
  onRequestSent?(): void;
}

/** Returns the first value of a header. `name` must be in lowercase. */
export function headerValue(headers: RawHeaders, name: string): string | undefined {
  for (let index = 0; index < headers.length; index += 2) {
    if (String(headers[index]).toLowerCase() === name) return String(headers[index + 1]);
  }
  return undefined;
}
