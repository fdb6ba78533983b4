import { existsSync, globSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { connect } from "node:net";
import { join } from "node:path";
import { SHORT_LIVED_JVM } from "./jvm.ts";
import { hasProgram } from "./programs.ts";
import { type StartedServer, startServer } from "./start-server.ts";

const JARS = "/usr/share/java";
/** The manifest of zookeeper.jar lists its other dependencies. slf4j-nop disables logging. */
const CLASSPATH = `${JARS}/zookeeper.jar:${JARS}/slf4j-nop.jar`;
/** Only Debian's own JDK searches here, where the library for snappy compression is. */
const NATIVE_LIBRARIES = "/usr/lib/*/jni";
const SMALL_JVM = ["-Xmx128m", ...SHORT_LIVED_JVM];

/** The reason why this machine cannot run Debian's ZooKeeper, or `undefined` if it can. */
export const missingZooKeeper: string | undefined =
  hasProgram("java") && existsSync(join(JARS, "zookeeper.jar"))
    ? undefined
    : "no ZooKeeper (apt-get install zookeeper)";

export interface ZooKeeperOptions {
  /** For a member of an ensemble. */
  readonly id?: number;
  /** @default Debian's jars */
  readonly classpath?: string;
  /** @default a small heap, and a JIT that starts quickly but produces slow code */
  readonly jvmOptions?: readonly string[];
}

/** Starts a server with more lines of `zoo.cfg`. It never deletes containers. */
export function startZooKeeper(
  settings: readonly string[],
  { id, classpath = CLASSPATH, jvmOptions = SMALL_JVM }: ZooKeeperOptions = {},
): Promise<StartedServer> {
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
      ...jvmOptions,
      `-Dznode.container.checkIntervalMs=${2 ** 31 - 1}`,
      `-Djava.library.path=${globSync(NATIVE_LIBRARIES).join(":")}`,
      "-cp",
      classpath,
      "org.apache.zookeeper.server.quorum.QuorumPeerMain",
      file,
    ];
    return { command, ready: { answers: async () => (await modeOf(port)) !== undefined } };
  });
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
