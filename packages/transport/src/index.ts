/**
 * Messages, requests and byte streams between named nodes. This entry point has the `Transport`
 * interface and an in-memory network for tests. `@quorate/transport/tcp` has the TCP transport, and
 * `@quorate/transport/compliance` has the test suite for other implementations.
 *
 * @example
 * ```ts
 * import { createMemoryNetwork } from "@quorate/transport";
 *
 * const network = createMemoryNetwork();
 * const alice = network.transport("alice");
 * const bob = network.transport("bob");
 * bob.onRequest("greet", (from) => new TextEncoder().encode(`hello, ${from}`));
 * await Promise.all([alice.start(), bob.start()]);
 * console.log(new TextDecoder().decode(await alice.request("bob", "greet", new Uint8Array())));
 * await Promise.all([alice.stop(), bob.stop()]);
 * ```
 *
 * @packageDocumentation
 */
export type {
  MessageListener,
  NodeId,
  RequestHandler,
  RequestOptions,
  StreamHandler,
  Transport,
  Unsubscribe,
} from "./transport.ts";
export type { TransportStream } from "./transport-stream.ts";
export type { PeerEvent, PeerListener } from "./peer-event.ts";
export { TransportError, type TransportErrorCode } from "./transport-error.ts";
export {
  createMemoryNetwork,
  type MemoryNetwork,
  type MemoryNetworkDependencies,
} from "./memory/memory-network.ts";
export type { LimitOptions } from "./session/limit-options.ts";
export type { MemoryNetworkOptions } from "./memory/options.ts";
