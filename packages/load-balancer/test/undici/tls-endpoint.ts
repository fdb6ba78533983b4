import { once } from "node:events";
import { createSecureServer } from "node:http2";
import type { AddressInfo, Socket } from "node:net";
import { createAuthority } from "@quorate/servers/certificates";
import { onTestFinished } from "vitest";
import type { Endpoint } from "../../src/index.ts";

/**
 * Starts an HTTPS endpoint with a certificate for `name`. It supports HTTP/1.1 and HTTP/2, and
 * responds with the request's Host header.
 */
export async function tlsEndpoint(
  name = "localhost",
  authority = createAuthority(),
): Promise<{
  readonly endpoint: Endpoint;
  /** The TLS server name that the client sent on each connection. */
  readonly connections: readonly unknown[];
  /** The HTTP version of each request. */
  readonly versions: readonly string[];
  /** The certificate of the endpoint's CA. */
  readonly ca: string;
}> {
  const { ca, cert, key } = await (await authority).issue(name);
  const connections: unknown[] = [];
  const versions: string[] = [];
  const sockets: Socket[] = [];
  const server = createSecureServer({ key, cert, allowHTTP1: true }, (request, response) => {
    versions.push(request.httpVersion);
    response.end(request.headers.host ?? request.authority);
  });
  server.on("secureConnection", (socket) => {
    sockets.push(socket);
    connections.push(socket.servername);
  });
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  onTestFinished(async () => {
    for (const socket of sockets) socket.destroy();
    await new Promise((closed) => server.close(closed));
  });
  const { port } = server.address() as AddressInfo;
  const url = `https://${name}:${port}`;
  const endpoint = { id: "a", host: name, port, url };
  return { endpoint, connections, versions, ca };
}
