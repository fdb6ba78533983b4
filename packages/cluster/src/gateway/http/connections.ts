import type { Server, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import { systemClock } from "@quorate/runtime";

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
