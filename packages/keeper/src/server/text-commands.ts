import type { KeeperServer } from "./keeper-server.ts";

/** The release of ZooKeeper whose client protocol this server speaks. Clients parse it. */
const VERSION = "3.9.0-quorate";
const STATISTICS: readonly string[] = ["srvr", "stat", "mntr"];

/** Returns the response to a four-letter command, or undefined if `command` is not one. */
export function textResponse(command: string, server: KeeperServer): string | undefined {
  if (!/^[a-z]{4}$/.test(command)) return undefined;
  const { role, leader, voters } = server.log.status();
  const isServing = leader !== undefined && server.isRestored;
  if (command === "ruok") return "imok";
  if (command === "envi") return `Environment:\nzookeeper.version=${VERSION}\n`;
  if (command === "isro") return isServing ? "rw" : "null";
  if (!STATISTICS.includes(command))
    return `${command} is not supported; use ruok, envi, isro, ${STATISTICS.join(", ")}\n`;
  if (!isServing) return "This ZooKeeper instance is not currently serving requests\n";
  const metrics = server.metrics();
  const mode = role !== "leader" ? "follower" : voters.length > 1 ? "leader" : "standalone";
  const min = Math.floor(metrics.minLatencyMs);
  const average = Number((metrics.totalLatencyMs / (metrics.responses || 1)).toFixed(4));
  const max = Math.ceil(metrics.maxLatencyMs);
  // Monitoring tools rely on these names and, in `srvr`, on this order.
  const lines =
    command === "mntr"
      ? [
          `zk_version\t${VERSION}`,
          `zk_server_state\t${mode}`,
          `zk_min_latency\t${min}`,
          `zk_avg_latency\t${average}`,
          `zk_max_latency\t${max}`,
          `zk_packets_received\t${metrics.requests}`,
          `zk_packets_sent\t${metrics.responses}`,
          `zk_num_alive_connections\t${metrics.connections}`,
          `zk_outstanding_requests\t${metrics.outstandingRequests}`,
          `zk_znode_count\t${metrics.znodes}`,
          `zk_watch_count\t${metrics.watches}`,
          `zk_ephemerals_count\t${metrics.ephemerals}`,
          `zk_approximate_data_size\t${metrics.treeBytes}`,
          `zk_global_sessions\t${metrics.sessions}`,
          `zk_stale_sessions_expired\t${metrics.expiredSessions}`,
        ]
      : [
          `Zookeeper version: ${VERSION}`,
          // Anyone can send the command, so it lists no addresses.
          ...(command === "stat" ? ["Clients:", ""] : []),
          `Latency min/avg/max: ${min}/${average}/${max}`,
          `Received: ${metrics.requests}`,
          `Sent: ${metrics.responses}`,
          `Connections: ${metrics.connections}`,
          `Outstanding: ${metrics.outstandingRequests}`,
          `Zxid: 0x${metrics.zxid.toString(16)}`,
          `Mode: ${mode}`,
          `Node count: ${metrics.znodes}`,
        ];
  return `${lines.join("\n")}\n`;
}
