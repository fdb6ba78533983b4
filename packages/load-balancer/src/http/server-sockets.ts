/**
 * Tracks the sockets of HTTP servers, which Node.js does not list. A server may first be seen when
 * it is drained, so connections come from a diagnostics channel, at no cost per request.
 */
import { subscribe } from "node:diagnostics_channel";
import type { Server as HttpServer } from "node:http";
import type { Server, Socket } from "node:net";
import { Server as TlsServer } from "node:tls";

/** By server. A TLS socket replaces its TCP socket after the handshake. */
const sockets = new WeakMap<object, Set<Socket>>();

subscribe("net.server.socket", accepted);

/**
 * Closes the connections that have no request in progress, including those that never had one.
 *
 * For `closeIdleConnections`, a response is complete once `end` was called, so it would discard the
 * bytes that a slow client has not received. Such a connection closes after the last byte instead.
 */
export function closeIdleSockets(server: Pick<HttpServer, "closeIdleConnections">): void {
  const open = [...(sockets.get(server) ?? [])];
  const sending = open.filter((socket) => socket.writableLength > 0);
  const idle: Socket[] = [];
  for (const socket of sending) {
    socket.destroy = () => {
      idle.push(socket);
      return socket;
    };
  }
  server.closeIdleConnections();
  for (const socket of sending) Reflect.deleteProperty(socket, "destroy");
  for (const socket of idle) socket.destroySoon();
  for (const socket of open) {
    const isHandshaking = server instanceof TlsServer && !("encrypted" in socket);
    if (isHandshaking || socket.bytesRead === 0) socket.destroy();
  }
}

function accepted(message: unknown): void {
  const { socket } = message as { readonly socket: Socket & { readonly server?: Server } };
  const { server } = socket;
  if (!server || !("closeIdleConnections" in server)) return;
  add(sockets.get(server) ?? watch(server), socket);
}

function watch(server: Server): Set<Socket> {
  const open = new Set<Socket>();
  sockets.set(server, open);
  server.on("secureConnection", (secure: Socket & { readonly _parent: Socket }) => {
    open.delete(secure["_parent"]);
    add(open, secure);
  });
  return open;
}

function add(open: Set<Socket>, socket: Socket): void {
  open.add(socket);
  socket.once("close", () => open.delete(socket));
}
