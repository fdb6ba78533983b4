/** The metrics of a keeper node for Prometheus, and its default log lines. */
import type { MemberMetrics } from "@quorate/replication/member";
import { emitWarning, tryToLog } from "@quorate/runtime/internal";
import { describeMetrics, type MetricTable } from "@quorate/runtime/metrics/internal";
import type { KeeperClient, SessionExpiry } from "./server/clients.ts";
import type { ServerMetrics } from "./server/keeper-server.ts";

type Rendered = Omit<ServerMetrics, `${string}LatencyMs`> & { readonly latencyMs: number };

const METRICS: MetricTable<Rendered> = {
  connections: ["gauge", "Client connections of this node."],
  watches: ["gauge", "Watches of this node's clients."],
  requests: ["counter", "Requests that this node has read."],
  outstandingRequests: ["gauge", "Requests that wait for the log."],
  responses: ["counter", "Results that this node has sent, without pings."],
  latencyMs: ["counter", "Time from reading a request to its result, summed over all responses."],
  expiredSessions: ["counter", "Sessions that this node has expired as the leader."],
  sessions: ["gauge", "Sessions of the ensemble."],
  znodes: ["gauge", "Znodes in the tree."],
  ephemerals: ["gauge", "Ephemeral znodes in the tree."],
  zxid: ["gauge", "The last transaction that this node has applied."],
  treeBytes: ["gauge", "Approximate memory of the znodes. Writes fail at 2 GiB."],
};

/** The gauges of a member that a pending restore changes. */
type Readiness = Pick<MemberMetrics, "isCaughtUp" | "problems">;

const READINESS: MetricTable<Readiness> = {
  isCaughtUp: ["gauge", "Whether the node has a leader and has applied the committed entries."],
  problems: ["gauge", "Lines that explain() returns."],
};

export function keeperMetrics(
  member: MemberMetrics,
  server: ServerMetrics,
  readiness: Readiness,
): MemberMetrics & ServerMetrics {
  return describeMetrics({ ...member, ...readiness, ...server }, (writer) => {
    writer.include(member);
    writer.table("quorate_node", READINESS, readiness); // Replaces the member's values.
    const latencyMs = server.totalLatencyMs;
    writer.table<Rendered>("quorate_keeper", METRICS, { ...server, latencyMs });
  });
}

/**
 * Returns the default `onClientError`. Any client can cause such errors, so they go only to a
 * logger. An error without a client is one of the port itself, and is reported once for each code.
 */
export function clientErrorLog(): (error: Error, client?: KeeperClient) => void {
  const reported = new Set<unknown>();
  return (err, client) => {
    if (client) {
      const message = `closed a client's connection: ${err.message}`;
      return void tryToLog("warn", "QUORATE_KEEPER_CLIENT", message, { ...client, err });
    }
    const { code } = err as NodeJS.ErrnoException;
    if (reported.has(code)) return;
    reported.add(code);
    emitWarning("QUORATE_KEEPER_ACCEPT", `cannot accept a client: ${err.message}`, { err });
  };
}

/** The default `onSessionExpired`. An expiry is no failure of the node, so it goes only to a logger. */
export function logExpiry({ ephemerals, ...session }: SessionExpiry): void {
  const message = `a session expired after ${session.timeoutMs} ms of silence`;
  const fields = { ...session, ephemerals: ephemerals.length };
  tryToLog("warn", "QUORATE_KEEPER_SESSION_EXPIRED", message, fields);
}
