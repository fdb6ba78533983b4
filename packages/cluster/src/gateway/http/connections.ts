import type { Server, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import { pause, systemClock } from "@quorate/runtime";

/** Long enough for a gateway to see that a service has left, or an orchestrator that a gateway has. */
export const DRAIN_MS = 2_000;

/**
 * Tracks a server's connections. Call the returned function just before `server.close()`, which
 * alone would wait for a busy connection's keep-alive timeout. Each connection then ends with its
 * response, or after `timeoutMs`.
 */
export function trackConnections(server: Server): (timeoutMs: number) => void {
  const latest = new Map<Socket, ServerResponse>();
  let isClosing = false;
  server.prependListener("request", ({ socket }, response) => {
    if (!latest.has(socket)) socket.once("close", () => latest.delete(socket));
    latest.set(socket, response);
    if (isClosing) endWith(response, socket);
  });
  return (timeoutMs) => {
    if (!server.listening) return;
    isClosing = true;
    for (const [socket, response] of latest) endWith(response, socket);
    const deadline = systemClock.setTimer(timeoutMs, () => server.closeAllConnections());
    server.once("close", () => deadline.cancel());
  };
}

function endWith(response: ServerResponse, socket: Socket): void {
  if (response.headersSent) response.once("finish", () => socket.destroySoon());
  else response.shouldKeepAlive = false;
}

/**
 * Keeps serving for a while, but tells clients not to reuse their connections. Closing an idle one
 * would fail the request that its client is just sending.
 */
export async function drainConnections(server: Server): Promise<void> {
  server.maxRequestsPerSocket = 1;
  await pause(systemClock, DRAIN_MS);
}

export function isDraining(server: Server): boolean {
  return server.maxRequestsPerSocket === 1;
}
