import { join } from "node:path";
import { freePort } from "./free-port.ts";
import { type StartedServer, startServer } from "./start-server.ts";

/** Starts a three-member etcd cluster. Any member accepts requests, not only the leader. */
export async function startEtcdCluster(): Promise<readonly StartedServer[]> {
  const peers = [await freePort(), await freePort(), await freePort()];
  return Promise.all(peers.map((_, at) => startEtcd(peers, at)));
}

/** Starts the member with index `at` of a cluster whose members communicate on `peerPorts`. */
export function startEtcd(peerPorts: readonly number[], at: number): Promise<StartedServer> {
  const peers = peerPorts.map((port) => `http://127.0.0.1:${port}`);
  return startServer("etcd", (directory, port) => {
    const endpoint = `http://127.0.0.1:${port}`;
    const command = [
      "etcd",
      "--name",
      `e${at}`,
      "--data-dir",
      join(directory, "data"),
      "--log-level",
      "info",
      "--listen-client-urls",
      endpoint,
      "--advertise-client-urls",
      endpoint,
      "--listen-peer-urls",
      peers[at]!,
      "--initial-advertise-peer-urls",
      peers[at]!,
      "--initial-cluster",
      peers.map((peer, other) => `e${other}=${peer}`).join(","),
      "--heartbeat-interval",
      peers.length > 1 ? "100" : "20",
      "--election-timeout",
      peers.length > 1 ? "1000" : "200",
    ];
    return { command, ready: { says: "ready to serve client requests" } };
  });
}
