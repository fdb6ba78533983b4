/**
 * A server for WebHDFS, Hadoop's REST API, so that HDFS clients can use the file system.
 *
 * @packageDocumentation
 */
import { emitWarning } from "@quorate/runtime/internal";
import { pause, systemClock } from "@quorate/runtime";
import { stopListening } from "@quorate/runtime/internal";
import { describeValue, is, type OptionRules, secret } from "@quorate/runtime/options/internal";
import { ADDRESS, toListenAddress } from "@quorate/transport/tcp/internal";
import type { NetworkAddress } from "@quorate/transport/tcp";
import { once } from "node:events";
import type { IncomingMessage, ServerResponse } from "node:http";
import { type AddressInfo, isIPv6 } from "node:net";
import { DfsError, validate } from "../dfs-error.ts";
import type { DistributedFileSystem } from "../file-system.ts";
import { handleRequest, LOOPBACK } from "./handle-request.ts";
import { createUtf8Server } from "./raw-utf8-targets.ts";

/** Options for `serveWebHdfs`. */
export interface WebHdfsOptions {
  /** `host` and `port` as one address. Ignored if either of them is set. */
  readonly listen?: NetworkAddress;
  /** The port to listen on. 0 selects a free one. @default 9_870 */
  readonly port?: number;
  /** The address to listen on. Any but loopback requires `insecure`. @default "127.0.0.1" */
  readonly host?: string;
  /**
   * Allows any `host`, and any `Host` header. The server does not authenticate `user.name`, so
   * anyone who can reach the port can read and delete all files.
   *
   * @default false
   */
  readonly insecure?: boolean;
  /**
   * The URL of a proxy in front of the server, such as `https://files.example`. Redirects point to
   * it, and its host name is accepted in the `Host` header.
   *
   * @default the host of each request
   */
  readonly origin?: string;
  /**
   * Whether `OPEN` and `GETFILECHECKSUM` respond with a redirect, as HDFS does. With `false` they
   * respond with the data, which saves a round trip but breaks PyHDFS.
   *
   * @default true
   */
  readonly redirectReads?: boolean;
  /** Maximum time that `stop` waits for requests in flight, in ms. @default 10_000 */
  readonly drainTimeoutMs?: number;
}

/** A running WebHDFS server. `await using` calls `stop`. */
export interface WebHdfsServer extends AsyncDisposable {
  /** The server's address, as `http://host:port`. */
  readonly url: string;
  readonly port: number;
  /**
   * Stops listening, and responds with `Connection: close`. Idle connections are closed once the
   * server has been idle for 100 ms, or after one second. Requests in flight are cut after
   * `drainTimeoutMs`, with the warning `QUORATE_DRAIN_INCOMPLETE`. Resolves as soon as no
   * connection is left.
   */
  stop(): Promise<void>;
  /** Closes all connections immediately. Files that are partly uploaded are discarded. */
  close(): Promise<void>;
}

/** A connection without traffic is closed after this long. */
const IDLE_TIMEOUT_MS = 600_000;
/**
 * Maximum time for which `stop` leaves idle connections open. A busy client may be about to reuse
 * one, and closing it would fail that request.
 */
const REUSE_WINDOW_MS = 1_000;
/** After this long without a request or a new connection, no client counts as busy. */
const QUIET_MS = 100;
/** Buffer size per connection and direction. It equals one packet to a storage node. */
const BUFFER_BYTES = 1_024 * 1_024;
/** Fits two paths of the maximum length, with every byte percent-encoded. */
const MAX_HEADER_BYTES = 128 * 1_024;
/** Further connections are closed immediately. */
const MAX_CONNECTIONS = 10_000;

const PORT = is.integer({ min: 0, max: 65_535 });
const RULES: OptionRules<WebHdfsOptions> = {
  listen: ADDRESS,
  // Programs pass the port from an environment variable as a string.
  port: {
    ...PORT,
    accepts: (value) => PORT.accepts(typeof value === "string" && value ? Number(value) : value),
  },
  host: is.string,
  insecure: is.boolean,
  // A URL can contain a password.
  origin: secret({
    expected: 'a URL such as "https://files.example"',
    accepts: (value) => /^https?:\/\//i.test(String(value)) && URL.canParse(String(value)),
  }),
  redirectReads: is.boolean,
  drainTimeoutMs: is.integer({ min: 0, max: 2 ** 31 - 1 }),
};

/**
 * Starts a WebHDFS server. It serves all files, wherever their blocks are stored, and any number of
 * servers can serve the same file system.
 *
 * A server accepts 10,000 connections and 128 KiB of headers per request. It closes a connection
 * after 10 minutes without traffic.
 *
 * @throws {DfsError} `invalid-option`.
 * @throws The errors of `net.Server.listen`, such as `EADDRINUSE`.
 */
export async function serveWebHdfs(
  fs: DistributedFileSystem,
  options: WebHdfsOptions = {},
): Promise<WebHdfsServer> {
  validate.argument("fs", fs, is.object("a DistributedFileSystem", ["open", "status"]));
  const checked = validate.options("serveWebHdfs", options, RULES);
  const { host, port: requestedPort } = toListenAddress(validate, checked, 9_870);
  const { insecure = false, origin, redirectReads = true, drainTimeoutMs = 10_000 } = checked;
  if (!LOOPBACK.test(host) && !insecure) {
    throw new DfsError(
      "invalid-option",
      `WebHDFS has no authentication, so listening on ${describeValue(host)} would expose all files; listen on loopback behind an authenticating proxy, or set insecure: true`,
    );
  }
  const proxy = origin === undefined ? undefined : new URL(origin);
  const handlerOptions = { insecure, redirectReads, proxy };

  // There is no request timeout, because a large upload can take arbitrarily long.
  const server = createUtf8Server({
    requestTimeout: 0,
    highWaterMark: BUFFER_BYTES,
    maxHeaderSize: MAX_HEADER_BYTES,
  });
  const inFlight = new Set<ServerResponse>();
  let closed: Promise<void> | undefined;
  // Set when `stop` no longer waits for clients to reuse their idle connections.
  let isReuseOver = false;
  let lastActiveMs = -Infinity;
  const noteActivity = (): void => void (lastActiveMs = systemClock.now());
  server.on("connection", noteActivity);
  const handle = (request: IncomingMessage, response: ServerResponse): void => {
    inFlight.add(response);
    if (closed) response.shouldKeepAlive = false;
    response.once("close", () => {
      inFlight.delete(response);
      noteActivity();
      if (inFlight.size === 0 && isReuseOver) server.closeAllConnections();
    });
    void handleRequest(fs, handlerOptions, request, response);
  };
  server.on("request", handle).on("checkContinue", handle).setTimeout(IDLE_TIMEOUT_MS);
  server.maxConnections = MAX_CONNECTIONS;
  await once(server.listen(requestedPort, host), "listening");

  const close = async (): Promise<void> => {
    closed ??= stopListening(server);
    server.closeAllConnections();
    await closed;
  };
  const stop = async (): Promise<void> => {
    closed ??= stopListening(server);
    for (const response of inFlight) if (!response.headersSent) response.shouldKeepAlive = false;
    const startMs = systemClock.now();
    const reuseEndMs = startMs + Math.min(REUSE_WINDOW_MS, drainTimeoutMs);
    let isClosed = false;
    const emptied = closed.then(() => (isClosed = true));
    for (;;) {
      if (inFlight.size > 0) noteActivity();
      const waitMs = Math.min(lastActiveMs + QUIET_MS, reuseEndMs) - systemClock.now();
      if (isClosed || waitMs <= 0) break;
      await pause(systemClock, waitMs, [], emptied);
    }
    isReuseOver = true;
    server.closeIdleConnections();
    const remainingMs = Math.max(0, startMs + drainTimeoutMs - systemClock.now());
    if (inFlight.size > 0) await pause(systemClock, remainingMs, [], closed);
    const cut = [...inFlight].filter(({ req }) => !req.socket.destroyed).length;
    if (cut > 0 && drainTimeoutMs > 0) {
      const message = `the WebHDFS server cut unfinished work (requests: ${cut}); drainTimeoutMs, which is ${drainTimeoutMs}, can extend the wait`;
      emitWarning("QUORATE_DRAIN_INCOMPLETE", message);
    }
    await close();
  };
  const { port } = server.address() as AddressInfo;
  const url = `http://${isIPv6(host) ? `[${host}]` : host}:${port}`;
  return { url, port, stop, close, [Symbol.asyncDispose]: stop };
}
