import type { TcpAddress } from "@quorate/transport/tcp";
import { once } from "node:events";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { createServer as createTlsServer, type TlsOptions } from "node:tls";
import type { KeeperServer } from "./keeper-server.ts";

/** Further connections are closed immediately. */
const MAX_CONNECTIONS = 10_000;
const TLS_HANDSHAKE_MS = 10_000;

export interface Listener {
  readonly port: number;
  close(): void;
}

/** Accepts clients on a TCP port. @throws The errors of `listen`, such as `EADDRINUSE`. */
export async function listen(
  keeper: KeeperServer,
  address: TcpAddress,
  tls: TlsOptions | undefined,
): Promise<Listener> {
  const accept = (socket: Socket): void => {
    const connection = keeper.accept(socket, addressOf(socket));
    socket.on("data", (bytes: Buffer) => connection.receive(bytes));
    socket.on("drain", () => connection.proceed());
    socket.on("close", () => connection.close());
    socket.on("error", () => {}); // `close` follows.
  };
  const options = { noDelay: true, keepAlive: true };
  const server = tls
    ? createTlsServer({ ...options, handshakeTimeout: TLS_HANDSHAKE_MS, ...tls }, accept)
    : createServer(options, accept);
  // This includes the sockets that are in their TLS handshake or are sending a last response.
  const sockets = new Set<Socket>();
  server.on("connection", (socket: Socket) => {
    sockets.add(socket);
    socket.on("close", () => sockets.delete(socket));
  });
  server.on("tlsClientError", (error: Error, socket: Socket) => {
    const client = { address: addressOf(socket), session: undefined };
    socket.destroy();
    keeper.settings.onClientError(error, client);
  });
  server.maxConnections = MAX_CONNECTIONS;
  await once(server.listen(address), "listening");
  // For example, `accept` has run out of file descriptors.
  server.on("error", keeper.settings.onClientError);
  return {
    port: (server.address() as AddressInfo).port,
    close() {
      server.close();
      for (const socket of sockets) socket.destroy();
    },
  };
}

/** Undefined if the socket has already closed. */
function addressOf({ remoteAddress, remoteFamily, remotePort }: Socket): string | undefined {
  if (remoteAddress === undefined) return undefined;
  return `${remoteFamily === "IPv6" ? `[${remoteAddress}]` : remoteAddress}:${remotePort}`;
}
