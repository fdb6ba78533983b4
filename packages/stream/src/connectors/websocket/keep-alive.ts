import type { Clock } from "@quorate/runtime";
import type { WebSocket } from "ws";

/**
 * Pings every `pingMs`, and terminates a socket that has not opened or has received nothing by the
 * next ping. A paused socket cannot receive, so it is exempt. Returns a function that stops this.
 */
export function keepAlive(socket: WebSocket, pingMs: number, clock: Clock): () => void {
  let hasReceived = false;
  const onReceived = (): void => void (hasReceived = true);
  for (const event of ["open", "pong", "ping", "message"]) socket.on(event, onReceived);
  const ping = (): void => {
    if (socket.isPaused) hasReceived = true;
    else if (hasReceived) {
      hasReceived = false;
      if (socket.readyState === socket.OPEN) socket.ping();
    } else {
      socket.terminate();
      return;
    }
    timer = clock.setTimer(pingMs, ping);
  };
  let timer = clock.setTimer(pingMs, ping);
  return () => timer.cancel();
}
