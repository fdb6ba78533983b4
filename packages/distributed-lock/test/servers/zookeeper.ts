import { existsSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { connect } from "node:net";
import { join } from "node:path";
import { createClient } from "node-zookeeper-client";
import { type ConnectZooKeeper, createZooKeeperStore } from "../../src/zookeeper/index.ts";
import type { OpenedStore, ServerKind } from "./server.ts";
import { hasProgram, type StartedServer, startServer } from "@quorate/servers";

const JARS = "/usr/share/java";
/** The manifest of zookeeper.jar lists its other dependencies. slf4j-nop disables logging. */
const CLASSPATH = `${JARS}/zookeeper.jar:${JARS}/slf4j-nop.jar`;

/** One server that enforces quotas, with ticks short enough for half-second sessions. */
export const ZOOKEEPER: ServerKind = {
  name: "ZooKeeper",
  missing:
    hasProgram("java") && existsSync(join(JARS, "zookeeper.jar"))
      ? undefined
      : "no ZooKeeper (apt-get install zookeeper)",
  minTtlMs: 1_000,
  open: openStore,
  start: () => startZooKeeper(["tickTime=200", "enforceQuota=true"]),
};

/** Starts a server. Pass `id` for a member of an ensemble. */
export function startZooKeeper(settings: readonly string[], id?: number): Promise<StartedServer> {
  return startServer("zookeeper", async (directory, port) => {
    const configuration = [
      "maxSessionTimeout=60000",
      "maxClientCnxns=0",
      "admin.enableServer=false",
      "4lw.commands.whitelist=srvr",
      `dataDir=${directory}`,
      "clientPortAddress=127.0.0.1",
      `clientPort=${port}`,
      ...settings,
    ];
    const file = join(directory, "zoo.cfg");
    await writeFile(file, configuration.join("\n"));
    if (id !== undefined) await writeFile(join(directory, "myid"), String(id));
    const command = [
      "java",
      "-Xmx128m",
      "-XX:TieredStopAtLevel=1",
      "-cp",
      CLASSPATH,
      "org.apache.zookeeper.server.quorum.QuorumPeerMain",
      file,
    ];
    return { command, ready: { answers: async () => (await modeOf(port)) !== undefined } };
  });
}

async function openStore(port: number, requestTimeoutMs = 5_000): Promise<OpenedStore> {
  const store = createZooKeeperStore(connectZooKeeper(port), { requestTimeoutMs });
  return { store, close: () => store.close() };
}

export function connectZooKeeper(port: number): ConnectZooKeeper {
  return (sessionTimeout) => createClient(`127.0.0.1:${port}`, { sessionTimeout, spinDelay: 50 });
}

const RESPONSE_TIMEOUT_MS = 1_000;

/**
 * Returns the mode that the `srvr` command reports: `standalone`, `leader` or `follower`, or
 * `undefined` if the server is not serving requests.
 */
export async function modeOf(port: number): Promise<string | undefined> {
  const socket = connect(port, "127.0.0.1", () => socket.write("srvr"));
  // A server that is starting may accept the command and never respond.
  socket.setTimeout(RESPONSE_TIMEOUT_MS, () =>
    socket.destroy(new Error("ZooKeeper did not respond")),
  );
  let response = "";
  for await (const chunk of socket) response += String(chunk);
  return /^Mode: (.*)$/m.exec(response)?.[1];
}
