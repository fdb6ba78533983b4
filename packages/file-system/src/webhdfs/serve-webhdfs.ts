/**
 * Hadoop's protocol over HTTP in front of a file system.
 *
 * @packageDocumentation
 */
import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import { type AddressInfo, isIPv6 } from "node:net";
import { pipeline } from "node:stream/promises";
import { DfsError, type DfsErrorCode } from "../dfs-error.ts";
import type { DistributedFileSystem } from "../file-system.ts";
import { type Answer, Call, type Operations, RemoteException } from "./call.ts";
import { CHANGES } from "./changes.ts";
import { READS } from "./reads.ts";

export interface WebHdfsOptions {
  /** 0 takes any free one. @default 9_870 */
  readonly port?: number;
  /** Beyond loopback it needs `insecure`. @default "127.0.0.1" */
  readonly host?: string;
  /** Whoever reaches the port may read and remove all files: `user.name` proves nothing. @default false */
  readonly insecure?: boolean;
  /** Under which clients reach it through a proxy, such as `https://files.example`. @default that of each request */
  readonly origin?: string;
}

export interface WebHdfsServer extends AsyncDisposable {
  /** `http://host:port`. */
  readonly url: string;
  readonly port: number;
  /** Ends all connections; files that were being written do not appear. */
  close(): Promise<void>;
}

const OPERATIONS: Readonly<Record<string, Operations>> = { GET: READS, ...CHANGES };
/** Not by `URL`, which would take `..` out and turn `\` round. */
const TARGET = /^\/webhdfs\/v1(\/[^?]*)?(?:\?(.*))?$/s;
const LOOPBACK = /^(localhost|127(\.\d+){3}|::1|\[::1\])(:\d+)?$/i;
/** A connection on which nothing moves for so long is closed. */
const IDLE_MS = 600_000;
/** Of a connection, either way: a packet. */
const BUFFERED_BYTES = 1_024 * 1_024;
const MAX_CONNECTIONS = 10_000;

type Exception = readonly [status: number, javaClassName: string];
const IO: Exception = [403, "java.io.IOException"];
const ILLEGAL: Exception = [400, "java.lang.IllegalArgumentException"];
const NOT_FOUND: Exception = [404, "java.io.FileNotFoundException"];
const EXCEPTIONS: Partial<Record<DfsErrorCode, Exception>> = {
  "not-found": NOT_FOUND,
  "is-a-folder": NOT_FOUND,
  "invalid-path": ILLEGAL,
  "invalid-option": ILLEGAL,
  "already-exists": [403, "org.apache.hadoop.fs.FileAlreadyExistsException"],
  "not-a-folder": [403, "org.apache.hadoop.fs.ParentNotDirectoryException"],
  "not-empty": [403, "org.apache.hadoop.fs.PathIsNotEmptyDirectoryException"],
};

/**
 * Serves all files, wherever their blocks are. Any number of processes may do so.
 *
 * @throws {DfsError} `invalid-option`; and what `listen` of `node:net` does, as for a port that is taken.
 */
export async function serveWebHdfs(
  fs: DistributedFileSystem,
  options: WebHdfsOptions = {},
): Promise<WebHdfsServer> {
  const { host = "127.0.0.1", insecure = false } = options;
  if (!LOOPBACK.test(host) && !insecure) {
    throw new DfsError(
      "invalid-option",
      `on ${host} anybody could read and remove all files: put a proxy that knows its users in front, or say insecure`,
    );
  }
  const proxy = options.origin === undefined ? undefined : new URL(options.origin);
  const handle = (request: IncomingMessage, response: ServerResponse): void => {
    const { host: named = "", origin: page } = request.headers;
    // Pages in a browser on this machine reach loopback, too: from their own sites, or under a name that leads here.
    const isKnown = insecure || LOOPBACK.test(named) || named === proxy?.host;
    const answered =
      isKnown && page === undefined
        ? respond(fs, request, response, proxy?.origin ?? `http://${named}`)
        : Promise.reject(
            new RemoteException(
              ...IO,
              "it answers no page in a browser, and under another name than loopback's only if that is its origin",
            ),
          );
    answered.catch((error: Error) => refuse(request, response, error));
  };
  // A large file takes its time.
  const server = createServer({ requestTimeout: 0, highWaterMark: BUFFERED_BYTES }, handle)
    .on("checkContinue", handle)
    .setTimeout(IDLE_MS);
  server.maxConnections = MAX_CONNECTIONS;
  await once(server.listen(options.port ?? 9_870, host), "listening");
  const { port } = server.address() as AddressInfo;
  const close = (): Promise<void> =>
    new Promise((resolve) => server.close(() => resolve()).closeAllConnections());
  return {
    url: `http://${isIPv6(host) ? `[${host}]` : host}:${port}`,
    port,
    close,
    [Symbol.asyncDispose]: close,
  };
}

async function respond(
  fs: DistributedFileSystem,
  request: IncomingMessage,
  response: ServerResponse,
  origin: string,
): Promise<void> {
  const [isOurs, path = "/", search] = TARGET.exec(request.url!) ?? [];
  if (!isOurs) throw new RemoteException(...NOT_FOUND, "files are under /webhdfs/v1/");
  const query = new URLSearchParams(search);
  const call = new Call(fs, decodeURIComponent(path), query, bodyOf(request, response));
  const name = call.text("op")?.toUpperCase();
  const operation = OPERATIONS[request.method!]?.[name ?? ""];
  if (!operation)
    throw new RemoteException(
      ...ILLEGAL,
      `${request.method} with op=${name ?? ""} is not supported`,
    );
  const { status = 200, json, bytes, redirects } = await operation(call);
  if (bytes) return sendBytes(response, bytes);
  if (!redirects) return send(response, status, json);
  for (const each of [...query.keys()]) if (/^(noredirect|data)$/i.test(each)) query.delete(each);
  const location = `${origin}/webhdfs/v1${path}?${query.toString()}&data=true`;
  if (call.flag("noredirect")) return send(response, 200, { Location: location });
  send(response.setHeader("location", location), 307);
}

/** A client that has asked is told to go on once it is known that the body is wanted. */
async function* bodyOf(
  request: IncomingMessage,
  response: ServerResponse,
): AsyncGenerator<Uint8Array> {
  if (request.headers.expect !== undefined) response.writeContinue();
  yield* request.iterator({ destroyOnReturn: false });
}

function send(response: ServerResponse, status: number, json?: object): void {
  response.statusCode = status;
  response
    .setHeader("content-type", json ? "application/json" : "application/octet-stream")
    .end(json && JSON.stringify(json));
}

/** What fails before the first byte is an error in words; later, the connection breaks. */
async function sendBytes(
  response: ServerResponse,
  { length, type, parts }: NonNullable<Answer["bytes"]>,
): Promise<void> {
  const first = (await parts.next()).value ?? "";
  response.writeHead(200, {
    "content-type": type,
    "x-content-type-options": "nosniff",
    ...(length !== undefined && { "content-length": length }),
  });
  if (first.length === length) return void response.end(first);
  response.write(first);
  await pipeline(parts, response);
}

function refuse(request: IncomingMessage, response: ServerResponse, error: Error): void {
  if (response.headersSent) return void response.destroy();
  const known =
    error instanceof DfsError
      ? EXCEPTIONS[error.code]
      : error instanceof URIError
        ? ILLEGAL
        : undefined;
  const [status, javaClassName] =
    error instanceof RemoteException ? [error.status, error.javaClassName] : (known ?? IO);
  // Some clients read no answer before they have sent everything.
  request.resume();
  send(response, status, {
    RemoteException: {
      exception: javaClassName.split(".").at(-1),
      javaClassName,
      message: error.message,
    },
  });
}
