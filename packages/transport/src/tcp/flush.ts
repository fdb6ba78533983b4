import type { Clock } from "@quorate/runtime";
import { emitWarning } from "@quorate/runtime/internal";
import { DEFAULT_FLUSH_TIMEOUT_MS } from "../session/session-transport.ts";
import type { TransportError } from "../transport-error.ts";
import type { NodeId } from "../transport.ts";
import { PROGRESS_INTERVAL_MS } from "./greeting.ts";
import { type CheckedTcpOptions, MAX_FLUSH_MS } from "./options.ts";
import type { TcpPeer } from "./tcp-peer.ts";

export function describePossibleLoss(from: NodeId, to: NodeId, reason: string): string {
  return `messages from ${from} to ${to} may not have arrived: ${reason}`;
}

/**
 * Delivers the messages that are queued for a peer during `stop()`, and then removes the peer. It
 * waits for at most `flushTimeoutMs`. Without that option, it waits while the peer makes progress,
 * for at most `MAX_FLUSH_MS`.
 *
 * @param error Rejects the calls to the peer that are still pending.
 * @returns A report if messages may have been lost, and otherwise undefined.
 */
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
  const stopWatching =
    flushTimeoutMs === undefined ? watchProgress(peer, clock, giveUp) : undefined;
  // `giveUp` removes the peer, which also resolves this promise.
  await flushed;
  deadline.cancel();
  stopWatching?.();
  const { doubt } = peer;
  if (doubt === undefined) return undefined;
  const report = describePossibleLoss(nodeId, peer.id, gaveUp ?? doubt);
  // A possible loss is always reported to the caller, but is a warning only after a wait. When a
  // whole cluster shuts down, peers disconnect at about the same time, which needs no attention.
  const shouldWarn = gaveUp ? limitMs > 0 : clock.now() - startMs >= DEFAULT_FLUSH_TIMEOUT_MS;
  if (shouldWarn) emitWarning("QUORATE_FLUSH_INCOMPLETE", report, { node: nodeId, peer: peer.id });
  return report;
}

/**
 * Calls `onSilence` when nothing has arrived from the peer for too long. The limit is
 * `DEFAULT_FLUSH_TIMEOUT_MS` plus the time from the start of the flush to the last input, so a peer
 * that last sent something after 3 s may be silent for 4 s. Returns a function that stops watching.
 *
 * Time is measured by counting checks instead of reading the clock, so that a stall of this process
 * does not count as the peer's silence.
 */
function watchProgress(
  peer: TcpPeer,
  clock: Clock,
  onSilence: (reason: string) => void,
): () => void {
  let bytesReceived = peer.connection?.bytesReceived;
  let waitedMs = 0;
  let lastProgressMs = 0;
  const check = (): void => {
    timer = clock.setTimer(PROGRESS_INTERVAL_MS, check);
    waitedMs += PROGRESS_INTERVAL_MS;
    if (peer.connection?.bytesReceived !== bytesReceived) lastProgressMs = waitedMs;
    bytesReceived = peer.connection?.bytesReceived;
    const silentMs = waitedMs - lastProgressMs;
    if (silentMs < DEFAULT_FLUSH_TIMEOUT_MS + lastProgressMs) return;
    const state = peer.connection ? "was silent" : "did not admit this node";
    onSilence(`${peer.id} ${state} for ${silentMs} ms during stop()`);
  };
  let timer = clock.setTimer(PROGRESS_INTERVAL_MS, check);
  return () => timer.cancel();
}
