import type { Server, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import { setImmediate } from "node:timers/promises";
import { promisify } from "node:util";
import { pause, systemClock } from "@quorate/runtime";

/** Long enough for a gateway to see that a service has left, or an orchestrator that a gateway has. */
export const DRAIN_MS = 2_000;
/** A busy client uses its connection again within this time. */
const REUSE_MS = 250;
const QUIET_TURN_MS = 0.05;
/** Twice the backlog of a listening socket. */
const MAX_TURNS = 1_024;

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
export async function drainConnections(server: Server, forMs: number = DRAIN_MS): Promise<void> {
  server.maxRequestsPerSocket = 1;
  await pause(systemClock, forMs);
}

/**
 * Call this just before `server.close()`. Closing resets an idle connection that its client is about
 * to use, and every connection that the kernel has accepted and the process has not.
 */
export async function awaitQuietPort(server: Server): Promise<void> {
  const connections = await promisify(server.getConnections.bind(server))();
  if (connections > 0 && !isDraining(server)) await drainConnections(server, REUSE_MS);
  // Node.js accepts one connection in each turn of the event loop.
  let hasAccepted = false;
  const onConnection = (): void => void (hasAccepted = true);
  server.on("connection", onConnection);
  await setImmediate();
  for (let turn = 0; turn < MAX_TURNS; turn++) {
    const startMs = systemClock.now();
    hasAccepted = false;
    await setImmediate();
    // In a long turn, another client may have connected.
    if (!hasAccepted && systemClock.now() - startMs < QUIET_TURN_MS) break;
  }
  server.off("connection", onConnection);
}

export function isDraining(server: Server): boolean {
  return server.maxRequestsPerSocket === 1;
}
