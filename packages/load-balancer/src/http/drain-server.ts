import type { IncomingMessage, Server, ServerResponse } from "node:http";
import { type Clock, pause } from "@quorate/runtime";
import { stopListening } from "@quorate/runtime/internal";
import { closeIdleSockets } from "./server-sockets.ts";

/** The parts of a `node:http` or `node:https` server that a drain uses. */
export type DrainedServer = Pick<
  Server,
  "closeAllConnections" | "closeIdleConnections" | "getConnections"
> & {
  close(callback: () => void): unknown;
  prependListener(event: "request", listener: typeof askToLeave): unknown;
};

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
export async function drainServer(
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
