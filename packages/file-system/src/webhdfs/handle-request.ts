import { describeValue } from "@quorate/runtime/options/internal";
import type { IncomingMessage, ServerResponse } from "node:http";
import { pipeline } from "node:stream/promises";
import type { DistributedFileSystem } from "../file-system.ts";
import { Call, type Operations, type Result, type StreamResult } from "./call.ts";
import { READS } from "./reads.ts";
import { ILLEGAL_ARGUMENT, IO_ERROR, RemoteException } from "./remote-exception.ts";
import { WRITES } from "./writes.ts";

export interface HandlerOptions {
  readonly insecure: boolean;
  readonly redirectReads: boolean;
  /** The URL of the proxy in front of the server, if any. */
  readonly proxy: URL | undefined;
}

/** Matches a loopback host name or address, with or without a port. */
export const LOOPBACK: RegExp = /^(localhost|127(\.\d+){3}|::1|\[::1\])(:\d+)?$/i;

const OPERATIONS_BY_METHOD: Readonly<Record<string, Operations>> = { GET: READS, ...WRITES };

/** Runs one WebHDFS request and sends its response. Never rejects. */
export async function handleRequest(
  fs: DistributedFileSystem,
  options: HandlerOptions,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const { proxy, redirectReads } = options;
  const { method = "", url: target = "", headers } = request;
  try {
    rejectBrowsers(request, options);
    // A client that bypasses the proxy may be unable to follow a redirect to it.
    const redirectsReads = redirectReads && (!proxy || headers.host === proxy.host);
    const call = new Call(fs, { target, body: readBody(request, response), redirectsReads });
    const operation = OPERATIONS_BY_METHOD[method]?.[call.operation];
    if (!operation) {
      const message = `the operation ${describeValue(call.operation)} is not supported for ${method}`;
      throw new RemoteException(ILLEGAL_ARGUMENT, message);
    }
    const origin = proxy?.origin ?? `http://${headers.host ?? ""}`;
    await sendResult(response, await operation(call), call, origin);
  } catch (error) {
    if (response.headersSent || mayMistakeErrorForData(request)) return void response.destroy();
    // Some clients read the response only after they have sent the whole body.
    request.resume();
    const { status, json } = RemoteException.from(error);
    send(response, status, json);
  }
}

/** A web page can reach loopback too: with a cross-origin request, or by DNS rebinding. */
function rejectBrowsers({ headers }: IncomingMessage, { insecure, proxy }: HandlerOptions): void {
  const { host = "", origin } = headers;
  if (origin !== undefined) {
    const message = "requests from web pages, which have an Origin header, are not allowed";
    throw new RemoteException(IO_ERROR, message);
  }
  if (insecure || LOOPBACK.test(host) || host === proxy?.host) return;
  const message = `the host ${describeValue(host)} is not allowed; use a loopback address, or set the server's origin option`;
  throw new RemoteException(IO_ERROR, message);
}

/**
 * fsspec does not check the status of the second step of `OPEN`, so it would return an error
 * response as the file's contents. It can be recognized only by its HTTP library.
 */
function mayMistakeErrorForData({ url = "", headers }: IncomingMessage): boolean {
  const isRequests = headers["user-agent"]?.startsWith("python-requests/") ?? false;
  return isRequests && /[?&]op=OPEN&(.*&)?data=true$/.test(url);
}

/** Sends `100 Continue` only when the body is first read, so that a rejected one is never sent. */
async function* readBody(
  request: IncomingMessage,
  response: ServerResponse,
): AsyncGenerator<Uint8Array> {
  if (request.headers.expect !== undefined) response.writeContinue();
  yield* request.iterator({ destroyOnReturn: false });
}

async function sendResult(
  response: ServerResponse,
  result: Result,
  call: Call,
  origin: string,
): Promise<void> {
  switch (result.kind) {
    case "empty":
      return send(response, 200);
    case "json":
      return send(response, 200, result.json);
    case "stream":
      return sendStream(response, result);
    case "created": {
      const base = origin.replace(/^http(s?):/, "$1webhdfs:");
      return send(response.setHeader("location", base + call.encodedPath), 201);
    }
    case "redirect": {
      const location = origin + call.dataTarget;
      if (call.boolean("noredirect")) return send(response, 200, { Location: location });
      return send(response.setHeader("location", location), 307);
    }
  }
}

function send(response: ServerResponse, status: number, json?: object): void {
  response.statusCode = status;
  response
    .setHeader("content-type", json ? "application/json" : "application/octet-stream")
    .end(json && JSON.stringify(json));
}

/** A failure before the first chunk gets an error response. A later one closes the connection. */
async function sendStream(
  response: ServerResponse,
  { length, contentType, chunks }: StreamResult,
): Promise<void> {
  const first = (await chunks.next()).value ?? "";
  response.writeHead(200, {
    "content-type": contentType,
    "x-content-type-options": "nosniff",
    ...(length !== undefined && { "content-length": length }),
  });
  if (first.length === length) return void response.end(first);
  response.write(first);
  await pipeline(chunks, response);
}
