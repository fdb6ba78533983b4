import type { IncomingMessage, Server, ServerResponse } from "node:http";
import { type Clock, pause, systemClock } from "@quorate/runtime";
import { emitWarning, stopListening } from "@quorate/runtime/internal";
import { is, type Rule } from "@quorate/runtime/options/internal";
import { validate } from "../load-balancer-error.ts";
import { closeIdleSockets } from "./server-sockets.ts";

/** The parts of a `node:http` or `node:https` server that a drain uses. */
export type DrainedServer = Pick<
  Server,
  "closeAllConnections" | "closeIdleConnections" | "getConnections"
> & {
  close(callback: () => void): unknown;
  prependListener(event: "request", listener: typeof askToLeave): unknown;
};

export const DRAINED_SERVER: Rule = is.object("an HTTP/1.1 server", [
  "close",
  "closeIdleConnections",
]);

/**
 * Shuts down a `node:http` or `node:https` server behind a balancer or proxy. Call it instead of
 * `server.close()`, which resets connections that a client is about to reuse, and waits for as long
 * as clients reuse the others.
 *
 * The server stops listening, and responds with `Connection: close`. After `drainTimeoutMs` (default
 * 5,000), idle connections are closed. Requests in flight then get that time again, and are cut with
 * the warning `QUORATE_DRAIN_INCOMPLETE`. Resolves as soon as no connection is left. WebSockets are
 * the caller's to close.
 *
 * @throws {LoadBalancerError} `invalid-option`, as a rejection.
 */
export async function drainServer(
  server: DrainedServer,
  options?: { readonly drainTimeoutMs?: number },
  dependencies?: { readonly clock?: Clock },
): Promise<void> {
  validate.argument("server", server, DRAINED_SERVER);
  const [{ drainTimeoutMs = 5_000 }, { clock = systemClock }] = validate.withDependencies(
    "drainServer",
    options,
    { drainTimeoutMs: is.number({ min: 0 }) },
    dependencies,
    { clock: is.clock() },
  );
  const open = await waitForClients(server, clock, drainTimeoutMs, () => {});
  server.closeAllConnections();
  if (open === 0 || drainTimeoutMs === 0) return;
  emitWarning(
    "QUORATE_DRAIN_INCOMPLETE",
    `drainServer cut unfinished work (open connections: ${open}); ` +
      `drainTimeoutMs, which is ${drainTimeoutMs}, can extend the wait`,
  );
}

/** A `request` listener that makes every route of a server respond with `Connection: close`. */
export function askToLeave(_request: IncomingMessage, response: ServerResponse): void {
  response.shouldKeepAlive = false;
}

/**
 * Stops listening, and waits for the server's clients to leave. After `timeoutMs`, it calls
 * `endStreams` and closes the idle connections. A request that has only just arrived must not be
 * cut, so the other connections get `timeoutMs` again. Resolves to the number that remain.
 *
 * @param endStreams Closes the tunnels and event streams, which would never finish on their own.
 */
export async function waitForClients(
  server: DrainedServer,
  clock: Clock,
  timeoutMs: number,
  endStreams: () => void,
): Promise<number> {
  server.prependListener("request", askToLeave);
  let isClosed = false;
  const closed = stopListening(server).then(() => (isClosed = true));
  for (let phase = 1; phase <= 2; phase++) {
    await pause(clock, timeoutMs, [], closed);
    if (isClosed) return 0;
    endStreams();
    closeIdleSockets(server);
  }
  return new Promise((resolve) => server.getConnections((_, count) => resolve(count ?? 0)));
}
