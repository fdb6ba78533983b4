import type { Socket } from "node:net";
import type { Duplex } from "node:stream";
import type { Clock } from "@quorate/runtime";

export interface TunnelOptions {
  readonly clock: Clock;
  /** After one side has ended: the longest stall, and the longest wait for the other to close. */
  readonly idleTimeoutMs: number;
  /** Called once both sockets are closed. */
  readonly onClose: () => void;
}

/**
 * Copies bytes in both directions, with backpressure, between a client and an endpoint that have
 * switched protocols. If one side breaks, the other is destroyed. If one side ends in order, the
 * other still receives all remaining bytes.
 */
export function connectTunnel(client: Duplex, upstream: Duplex, options: TunnelOptions): void {
  let openSockets = 2;
  const forward = (from: Duplex, to: Duplex): void => {
    from.pipe(to);
    when(from.readableEnded, from, "end", () => {
      (to as Partial<Socket>).setTimeout?.(options.idleTimeoutMs, () => to.destroy());
    });
    when(from.closed, from, "close", () => {
      if (from.readableEnded) linger(to.unpipe(from), options);
      else to.destroy();
      if (--openSockets === 0) options.onClose();
    });
  };
  forward(client, upstream);
  forward(upstream, client);
}

/**
 * Discards a socket's input until the peer closes it. Closing it with unread input would reset the
 * connection, and the peer would lose the bytes that it has not read yet.
 */
function linger(socket: Duplex, { clock, idleTimeoutMs }: TunnelOptions): void {
  socket.resume();
  when(socket.writableFinished, socket, "finish", () => {
    if (socket.destroyed) return;
    const timer = clock.setTimer(idleTimeoutMs, () => socket.destroy());
    socket.once("close", () => timer.cancel());
  });
}

/** Calls `listener` on an event, even if that event has already been emitted. */
function when(isPast: boolean, socket: Duplex, event: string, listener: () => void): void {
  if (isPast) process.nextTick(listener);
  else socket.once(event, listener);
}
