/**
 * A transport over TCP, with optional mutual TLS. Each pair of nodes shares one multiplexed connection.
 *
 * @example
 * ```ts
 * import { createTcpTransport } from "@quorate/transport/tcp";
 *
 * const listen = { port: 0 };
 * const alice = createTcpTransport({ nodeId: "alice", clusterId: "demo", listen });
 * await alice.start();
 * const bob = createTcpTransport({
 *   nodeId: "bob",
 *   clusterId: "demo",
 *   peers: { alice: alice.address },
 * });
 * await bob.start();
 * alice.onRequest("greet", (from) => new TextEncoder().encode(`hello, ${from}`));
 * console.log(new TextDecoder().decode(await bob.request("alice", "greet", new Uint8Array())));
 * await Promise.all([alice.stop(), bob.stop()]);
 * ```
 *
 * @packageDocumentation
 */
export {
  createTcpTransport,
  type TcpTransport,
  type TcpTransportDependencies,
} from "./tcp-transport.ts";
export { formatAddress, type NetworkAddress, parseAddress, type TcpAddress } from "./address.ts";
export { createClientId } from "./client-id.ts";
export type { TlsOptions } from "./credentials.ts";
export { toDuplex } from "./to-duplex.ts";
export type { IdentifyOptions } from "./identify.ts";
export type { TcpTransportOptions } from "./options.ts";
export type { TcpPeerMetrics, TcpTransportMetrics } from "./metrics.ts";
export type { TransportDiagnostic } from "./diagnostics.ts";
// Loads the main entry point's types, so that an app's declarations can name them.
export type {} from "../index.ts"; // oxlint-disable-line unicorn/require-module-specifiers
