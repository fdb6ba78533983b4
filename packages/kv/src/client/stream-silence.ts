import type { Clock, Timer } from "@quorate/runtime";
import type { NodeId, Transport } from "@quorate/transport";
import { encodeCommand } from "../codec/encode-operation.ts";
import { MAX_REPLY_BYTES } from "../protocol/protocol.ts";
import { encodeRequests } from "../protocol/request-codec.ts";
import { protocolOf } from "../protocol/store-protocol.ts";
import type { ValidatedClientOptions } from "./client-options.ts";

export type SetSilenceTimer = (node: NodeId, timeoutMs: number, expire: () => void) => Timer;

/**
 * Creates timers for a stream's next message, which may wait behind large requests and replies.
 * Halfway through, a timer stops until a trivial read has passed through the same queues. A node
 * that is frozen, or that responds but does not serve the stream, gains no time from that.
 */
export function silenceTimers(
  { store, timeoutMs: callMs }: ValidatedClientOptions,
  { transport, clock }: { readonly transport: Transport; readonly clock: Clock },
): SetSilenceTimer {
  return (node, timeoutMs, expire) => {
    const halfMs = timeoutMs / 2;
    let probing: AbortController | undefined;
    const probe = async (): Promise<void> => {
      const { signal } = (probing = new AbortController());
      const limits = { signal, timeoutMs: halfMs, maxTimeoutMs: Math.max(halfMs, callMs) };
      const startMs = clock.now();
      let restMs = halfMs;
      try {
        await transport.request(node, protocolOf(store), trivialRead(), limits);
      } catch {
        restMs = Math.max(0, startMs + halfMs - clock.now());
      }
      if (!signal.aborted) timer = clock.setTimer(restMs, expire);
    };
    let timer = clock.setTimer(halfMs, () => void probe());
    return {
      cancel: () => {
        timer.cancel();
        probing?.abort();
      },
    };
  };
}

function trivialRead(): Uint8Array {
  const command = encodeCommand({ kind: "range", key: "\0", countOnly: true });
  const read = { kind: "read", timeoutMs: 1, consistency: "stale", command } as const;
  return encodeRequests({ maxReplyBytes: MAX_REPLY_BYTES, requests: [read] });
}
