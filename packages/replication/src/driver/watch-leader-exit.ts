import { type Transport, TransportError, type Unsubscribe } from "@quorate/transport";
import type { CoreInput } from "./consensus-core.ts";

/** No node handles these requests. Any node that is running responds with `no-handler`. */
const PROBE_PROTOCOL = "quorate/probe";
const NOTHING = new Uint8Array(0);

/**
 * Tells the core when the connection to its leader has closed and cannot be opened again, as when
 * the leader's process has exited. A request waits for the transport's next connection attempt, so
 * its failure is the result of that attempt.
 */
export function watchLeaderExit(transport: Transport, engine: CoreInput): Unsubscribe {
  // The nodes accept a hand-written transport that has only messages and requests.
  if (typeof transport.onPeer !== "function") return () => {};
  const probe = async (peer: string): Promise<void> => {
    // The transport may replace the connection right after this event.
    await Promise.resolve();
    try {
      await transport.request(peer, PROBE_PROTOCOL, NOTHING);
    } catch (error) {
      if (isRefused(error)) engine.input((core) => core.suspect(peer));
    }
  };
  return transport.onPeer(({ peer, state }) => {
    if (state === "down" && peer === engine.core.server.leader) void probe(peer);
    const { id, leader } = engine.core.server;
    // A leader only prefers another successor, which needs no confirmation.
    if (state === "down" && leader === id) engine.input((core) => core.suspect(peer));
  });
}

/** An attempt that met only silence, as in a partition, is `unreachable` without a `cause`. */
function isRefused(error: unknown): boolean {
  if (!(error instanceof TransportError)) return false;
  return (
    error.code === "unknown-peer" || (error.code === "unreachable" && error.cause !== undefined)
  );
}
