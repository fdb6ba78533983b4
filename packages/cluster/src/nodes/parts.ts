/**
 * Parts: the processes of a cluster that are not nodes, such as services and background workers.
 * The same part runs in a local cluster or from a cluster file.
 */
import { systemFileSystem } from "@quorate/runtime";
import { messageOf } from "@quorate/runtime/options/internal";
import { join } from "node:path";
import { connectCoordination } from "./coordination.ts";
import type { JoinedCluster, Part } from "./joined-cluster.ts";
import { KnownNodes } from "./known-nodes.ts";
import type { OwnProcess } from "./machines/own-process.ts";
import type { LaterShards } from "./machines/member-list.ts";
import type { PartStart } from "./part-start.ts";
import { tryApplicationLogger } from "../supervisor/application-logger.ts";
import { redactError } from "../supervisor/redaction.ts";
import {
  hooksOf,
  runSupervised,
  type SupervisedProgram,
  type Supervisor,
} from "../supervisor/supervised-program.ts";

const HOST = "127.0.0.1";
/** The registration of a crashed process expires after this time. */
const TTL_SECONDS = 5;
/** A placeholder, because every registration needs a port. */
const NO_PORT = 1;

/** Loads the encryption code only if it is needed. */
function filesOf(
  isEncrypted: boolean,
  own: Pick<JoinedCluster, "id" | "directory" | "coordination">,
): JoinedCluster["files"] {
  return async () => {
    if (!isEncrypted) return systemFileSystem;
    return (await import("./part-files.ts")).openPartFiles(own, own.coordination);
  };
}

/** Returns a function that reports to the application's logger, or else to `fallback`. */
function warnerOf(instance: string, fallback: JoinedCluster["warn"]): JoinedCluster["warn"] {
  return (error) => {
    const fields = { instance, ...(error instanceof Error && { err: redactError(error) }) };
    if (!tryApplicationLogger("warn", "QUORATE_INSTANCE_WARNING", messageOf(error), fields))
      fallback(error);
  };
}

/** Runs a part in a `SupervisedProcess`, whose supervisor sends it the nodes' addresses. */
export function runPart<S>(part: Part<S>, start: PartStart<S>): Promise<void> {
  const { id, clusterId, nodes: peers, settings, priority, directory } = start;
  const { isCalled = false, isEncrypted = false } = start;
  return runSupervised(async ({ report, fail }) => {
    const listen = isCalled && { listen: { host: HOST, port: 0 } };
    const nodes = KnownNodes.connect({ nodeId: id, clusterId, peers, ...listen });
    const { transport } = nodes;
    const coordination = connectCoordination(nodes.ids, transport);
    await transport.start();
    const warn = warnerOf(id, (error) => void process.stderr.write(`${messageOf(error)}\n`));
    const files = filesOf(isEncrypted, { id, directory, coordination });
    const program = await part({
      id,
      settings,
      priority,
      nodes,
      coordination,
      host: HOST,
      directory,
      files,
      report,
      warn,
      fail,
    });
    const hooks = hooksOf(program);
    const onMessage = (message: unknown): void =>
      nodes.handles(message) ? nodes.onMessage(message) : hooks.onMessage?.(message);
    return {
      ...hooks,
      ...hooksOf({ onMessage }),
      stop: async () => {
        await program.stop();
        await coordination.stop();
        await transport.stop();
      },
    };
  });
}

/**
 * Starts a part from a cluster file, for `runOwn`. Waits until the cluster has been created.
 *
 * @param isHelper whether gateways list the part as a background process
 */
export async function startPart<S>(
  part: Part<S>,
  own: OwnProcess,
  fail: Supervisor["fail"],
  laterShards?: LaterShards<S>,
  isHelper: boolean = own.reachedBy === "nobody",
): Promise<SupervisedProgram> {
  // Loaded on demand, because the processes of a local cluster need none of these.
  const { joinNodes } = await import("./machines/joined-nodes.ts");
  const { HELPERS } = await import("./machines/remote-cluster.ts");
  const { createRegistry } = await import("@quorate/registry");
  const { id, place, file, log } = own;
  const { host } = place;
  const joined = await joinNodes(own, laterShards);
  const { nodes, coordination, founding } = joined;
  const directory = join(file.data, id);
  const program = await part({
    id,
    settings: founding.settings as S,
    nodes,
    coordination,
    host,
    fail,
    directory,
    files: filesOf(file.keys !== undefined, { id, directory, coordination }),
    report: () => {},
    warn: warnerOf(own.id, (error) => log.warn("continuing after an error", { error })),
  });
  const instance = { service: HELPERS, id, host, port: NO_PORT };
  const registration = isHelper
    ? await createRegistry(coordination).register(instance, { ttlSeconds: TTL_SECONDS })
    : undefined;
  return {
    ...hooksOf(program),
    stop: async () => {
      // The registration only shows that the process is up, which it is while it finishes its work.
      await program.stop();
      await registration?.deregister();
      await joined.stop();
      await nodes.transport.stop();
    },
  };
}
