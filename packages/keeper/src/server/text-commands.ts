import type { KeeperServer } from "./keeper-server.ts";

/** The release of ZooKeeper whose client protocol this server speaks. Clients parse it. */
const VERSION = "3.9.0";

/** Returns the response to a four-letter command, or undefined if `command` is not one. */
export function textResponse(command: string, server: KeeperServer): string | undefined {
  if (!/^[a-z]{4}$/.test(command)) return undefined;
  const { role, leader, voters } = server.log.status();
  if (command === "ruok") return "imok";
  if (command === "envi") return `Environment:\nzookeeper.version=${VERSION}-quorate\n`;
  if (command === "isro") return leader === undefined ? "null" : "rw";
  if (command !== "srvr") return `${command} is not supported; use ruok, envi, isro or srvr\n`;
  if (leader === undefined) return "This ZooKeeper instance is not currently serving requests\n";
  const { connections, requests, znodes, zxid } = server.metrics();
  const mode = role !== "leader" ? "follower" : voters.length > 1 ? "leader" : "standalone";
  const lines = [
    `Zookeeper version: ${VERSION}-quorate`,
    `Received: ${requests}`,
    `Connections: ${connections}`,
    `Zxid: 0x${zxid.toString(16)}`,
    `Mode: ${mode}`,
    `Node count: ${znodes}`,
  ];
  return `${lines.join("\n")}\n`;
}
