import { type Clock, emitWarning } from "@quorate/runtime";
import { DEFAULT_FLUSH_TIMEOUT_MS } from "../session/session-transport.ts";
import type { TransportError } from "../transport-error.ts";
import type { NodeId } from "../transport.ts";
import { PROGRESS_INTERVAL_MS } from "./greeting.ts";
import { type CheckedTcpOptions, MAX_FLUSH_MS } from "./options.ts";
import type { TcpPeer } from "./tcp-peer.ts";

export function describeDoubt(from: NodeId, to: NodeId, reason: string): string {
  return `messages from ${from} to ${to} may not have arrived: ${reason}`;
}

/** Delivers what is queued for a peer, and removes it. Describes a possible loss, if there is one. */
export async function flushPeer(
  peer: TcpPeer,
  error: TransportError,
  { nodeId, flushTimeoutMs }: CheckedTcpOptions,
  clock: Clock,
): Promise<string | undefined> {
  const startMs = clock.now();
  const limitMs = flushTimeoutMs ?? MAX_FLUSH_MS;
  let gaveUp: string | undefined;
  const giveUp = (reason: string): void => {
    gaveUp = `${reason}; if you created this transport, flushTimeoutMs can extend the wait`;
    peer.remove(error, error);
  };
  const expire = (): void => giveUp(`stop() has waited for ${limitMs} ms`);
  const flushed = peer.flush(error);
  if (limitMs === 0) expire();
  const deadline = clock.setTimer(limitMs, expire);
  const unwatch = flushTimeoutMs === undefined ? watchProgress(peer, clock, giveUp) : undefined;
  await flushed;
  deadline.cancel();
  unwatch?.();
  const { doubt } = peer;
  if (doubt === undefined) return undefined;
  const report = describeDoubt(nodeId, peer.id, gaveUp ?? doubt);
  // When a cluster shuts down, peers leave at about the same time, which needs no attention.
  const hasWaited = gaveUp ? limitMs > 0 : clock.now() - startMs >= DEFAULT_FLUSH_TIMEOUT_MS;
  if (hasWaited) emitWarning("QUORATE_FLUSH_INCOMPLETE", report, { node: nodeId, peer: peer.id });
  return report;
}

/**
 * Allows a silence of one second, plus the time for which the peer has made progress. It counts
 * checks instead of reading the clock, so that a stall of this process is not the peer's silence.
 */
function watchProgress(
  peer: TcpPeer,
  clock: Clock,
  onSilence: (reason: string) => void,
): () => void {
  let bytesReceived = peer.connection?.bytesReceived;
  let waitedMs = 0;
  let heardAtMs = 0;
  const check = (): void => {
    timer = clock.setTimer(PROGRESS_INTERVAL_MS, check);
    waitedMs += PROGRESS_INTERVAL_MS;
    if (peer.connection?.bytesReceived !== bytesReceived) heardAtMs = waitedMs;
    bytesReceived = peer.connection?.bytesReceived;
    const silentMs = waitedMs - heardAtMs;
    if (silentMs < DEFAULT_FLUSH_TIMEOUT_MS + heardAtMs) return;
    const state = peer.connection ? "was silent" : "did not admit this node";
    onSilence(`${peer.id} ${state} for ${silentMs} ms during stop()`);
  };
  let timer = clock.setTimer(PROGRESS_INTERVAL_MS, check);
  return () => timer.cancel();
}
