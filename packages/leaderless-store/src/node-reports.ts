import type { TcpTransport } from "@quorate/transport/tcp";
import type { AntiEntropy } from "./anti-entropy.ts";
import type { LeaderlessClient } from "./leaderless-client.ts";
import { type LeaderlessNodeMetrics, nodeMetrics } from "./metrics.ts";
import type { StoredReplica } from "./stored-replica.ts";

interface Reports {
  readonly health: () => { readonly isAlive: boolean; readonly isCaughtUp: boolean };
  readonly explain: () => string[];
  readonly metrics: () => LeaderlessNodeMetrics;
}

/**
 * Returns the probes and metrics of a node.
 *
 * @param own The transport and the client, if they belong to the node.
 */
export function reportsOf(
  nodeId: string,
  {
    stored,
    antiEntropy,
    stopReason,
  }: {
    readonly stored: StoredReplica;
    readonly antiEntropy: AntiEntropy;
    readonly stopReason: () => string | undefined;
  },
  own?: { readonly transport: TcpTransport; readonly client: LeaderlessClient },
): Reports {
  const health: Reports["health"] = () => {
    const isAlive = stopReason() === undefined;
    return { isAlive, isCaughtUp: isAlive && !stored.isRecovering };
  };
  const explain = (): string[] => {
    const reason = stopReason();
    if (reason !== undefined) return [reason];
    const recovering = `${nodeId} started with an empty directory, and has not caught up`;
    return [
      ...(stored.isRecovering ? [recovering] : []),
      ...(own?.transport.explain() ?? []),
      ...antiEntropy.explain(),
    ];
  };
  const metrics = (): LeaderlessNodeMetrics => {
    const { isAlive, isCaughtUp } = health();
    const { size, valueCount, bytes } = stored.replica;
    const gauges = {
      isAlive: Number(isAlive),
      isCaughtUp: Number(isCaughtUp),
      keys: size,
      values: valueCount,
      bytes,
      problems: explain().length,
    };
    return nodeMetrics(gauges, own ? [own.transport.metrics(), own.client.metrics()] : []);
  };
  return { health, explain, metrics };
}
