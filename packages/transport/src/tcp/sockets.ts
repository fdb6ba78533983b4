/**
 * Creates plain and TLS sockets.
 *
 * TLS sockets are created with `rejectUnauthorized: false`, because Node.js would otherwise destroy
 * a socket before its certificate can be read for a diagnostic. OpenSSL still verifies the chain.
 * The functions here check its result with `verifyPeer`, and pass on only sockets that are
 * verified. `node:tls` is loaded on first use, because an import of it also reads all root
 * certificates.
 */
import {
  connect,
  createServer,
  isIP,
  type LookupFunction,
  type Server,
  type Socket,
} from "node:net";
import type { TcpAddress } from "./address.ts";
import { type CertificateProblem, verifyPeer } from "./certificate.ts";
import type { Credentials } from "./credentials.ts";

/**
 * Opens a connection. Calls `onReady` when data can be sent, which with TLS is after the server's
 * certificate was verified. A failure, including an untrusted certificate, is an `error` event.
 */
export function dial(
  { host, port }: TcpAddress,
  credentials: Credentials | undefined,
  lookup: LookupFunction,
  onReady: () => void,
): Socket {
  if (!credentials) return connect({ host, port, lookup, noDelay: true }, onReady);
  const socket = process.getBuiltinModule("node:tls").connect({
    host,
    port,
    lookup,
    // For proxies that route by name. RFC 6066 allows neither an IP address nor a final dot.
    ...(isIP(host) === 0 && { servername: host.replace(/\.$/, "") }),
    secureContext: credentials.secureContext,
    rejectUnauthorized: false,
    // The certificate must name the node ID, not the dialed host. The handshake checks that.
    checkServerIdentity: () => undefined,
  });
  return socket.setNoDelay(true).once("secureConnect", () => {
    const problem = verifyPeer(socket);
    if (problem) socket.destroy(new Error(problem.reason));
    else onReady();
  });
}

/** Receives the connections of a server. */
export interface ServerEvents {
  /** Called with a socket that is ready for data. With TLS, its certificate is verified. */
  onSocket(socket: Socket): void;
  /** Called with a TLS socket that failed verification. The callee must close it. */
  onUntrusted(socket: Socket, problem: CertificateProblem): void;
}

/** Creates a server that is not listening yet. */
export function createListener(
  credentials: Credentials | undefined,
  handshakeTimeoutMs: number,
  events: ServerEvents,
): Server {
  if (!credentials) return createServer({ noDelay: true }, (socket) => events.onSocket(socket));
  const options = {
    ...credentials.serverOptions,
    requestCert: true,
    rejectUnauthorized: false,
    handshakeTimeout: handshakeTimeoutMs,
  };
  return process.getBuiltinModule("node:tls").createServer(options, (socket) => {
    const problem = verifyPeer(socket);
    if (problem) events.onUntrusted(socket, problem);
    else events.onSocket(socket.setNoDelay(true));
  });
}
