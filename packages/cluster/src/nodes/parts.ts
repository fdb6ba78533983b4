/**
 * Processes of a cluster that are no nodes: each does a part of its work, on this machine or by the cluster's file.
 *
 * @packageDocumentation
 */
import type { KvClient } from "@quorate/kv";
import { type FileSystem, systemFileSystem } from "@quorate/runtime";
import { join } from "node:path";
import { connectCoordination } from "./coordination.ts";
import { KnownNodes, type NodeAddresses } from "./known-nodes.ts";
import type { OwnProcess } from "./machines/own-process.ts";
import {
  runSupervised,
  type SupervisedProgram,
  type Supervisor,
} from "../supervisor/supervised-program.ts";

export { pauseDuringRestore, requireNoRestore } from "./backup/restore-marker.ts";

/** The cluster as a part of it has it, wherever that runs. */
export interface JoinedCluster<S = unknown> {
  /** Of this process. */
  readonly id: string;
  /** What can never change, once the cluster has begun. */
  readonly settings: S;
  /** Over a transport that has been started. */
  readonly nodes: KnownNodes;
  /** For registrations, locks and the like. */
  readonly coordination: KvClient;
  /** By which others reach the transport. */
  readonly host: string;
  /** Of a service: gateways prefer those with the lowest, as long as these are healthy. 0 when absent. */
  readonly priority?: number | undefined;
  /** Of this process, for what it keeps; it may not exist yet. */
  readonly folder: string;
  /** By which it is to keep that: encrypted where the nodes' files are. Resolves when the nodes answer. */
  readonly files: () => Promise<FileSystem>;
  /** Has the supervisor know something; nobody hears it where the system is the supervisor. */
  readonly report: Supervisor["report"];
  /** Tells of a failure after which it goes on. */
  readonly warn: (error: unknown) => void;
  /** Ends the process, which is started again. */
  readonly fail: Supervisor["fail"];
}

/** Begins its work, and leaves what it was given to whoever started it. */
export type Part<S> = (cluster: JoinedCluster<S>) => Promise<SupervisedProgram>;

/** What the process of a part is told when it is started on the machine of all. */
export interface PartStart<S = unknown>
  extends
    Pick<JoinedCluster<S>, "id" | "settings" | "priority">,
    Partial<Pick<JoinedCluster, "folder">> {
  readonly clusterId: string;
  readonly nodes: NodeAddresses;
  /** Whether others call it. @default false */
  readonly isCalled?: boolean;
  /** Whether the nodes' files are encrypted. @default false */
  readonly isEncrypted?: boolean;
}

const HOST = "127.0.0.1";
/** One that died is missed after so long. */
const TTL_SECONDS = 5;
/** A registration has to have one. */
const NO_PORT = 1;

/** Where nothing is encrypted, nothing of that is loaded. */
function filesOf(
  isEncrypted: boolean,
  own: Pick<JoinedCluster, "id" | "folder" | "coordination">,
): JoinedCluster["files"] {
  return async () => {
    if (!isEncrypted) return systemFileSystem;
    return (await import("./part-files.ts")).openPartFiles(own, own.coordination);
  };
}

/** The life of a part in a `SupervisedProcess`, whose supervisor tells it where the nodes are. */
export function runPart<S>(part: Part<S>, start: PartStart<S>): Promise<void> {
  const { id, clusterId, nodes: peers, settings, priority, folder = "" } = start;
  const { isCalled = false, isEncrypted = false } = start;
  return runSupervised(async ({ report, fail }) => {
    const listen = isCalled && { listen: { host: HOST, port: 0 } };
    const nodes = KnownNodes.connect({ nodeId: id, clusterId, peers, ...listen });
    const { transport } = nodes;
    const coordination = connectCoordination(nodes.ids, transport);
    await transport.start();
    const warn = (error: unknown) => void process.stderr.write(`${(error as Error).message}\n`);
    const files = filesOf(isEncrypted, { id, folder, coordination });
    const world = { host: HOST, folder, files, report, warn, fail };
    const program = await part({ id, settings, priority, nodes, coordination, ...world });
    return {
      ...hooksOf(program),
      told: nodes.told,
      stop: async () => {
        await program.stop();
        await coordination.stop();
        await transport.stop();
      },
    };
  });
}

/** A part that runs by its cluster's file, for `runOwn`. It waits until the cluster has begun. */
export async function startPart<S>(
  part: Part<S>,
  own: OwnProcess,
  fail: Supervisor["fail"],
): Promise<SupervisedProgram> {
  // Of the processes of one machine, none loads this.
  const { joinNodes } = await import("./machines/joined-nodes.ts");
  const { HELPERS } = await import("./machines/remote-cluster.ts");
  const { createRegistry } = await import("@quorate/registry");
  const { id, place, file, log, reachedBy } = own;
  const { host } = place;
  const joined = await joinNodes(own);
  const { nodes, coordination, founding } = joined;
  const folder = join(file.data, id);
  const program = await part({
    ...{ id, settings: founding.settings as S, nodes, coordination, host, fail, folder },
    files: filesOf(file.keys !== undefined, { id, folder, coordination }),
    report: () => {},
    warn: (error) => log.warn("it goes on after a failure", { error }),
  });
  const instance = { service: HELPERS, id, host, port: NO_PORT };
  const registration =
    reachedBy === "nobody"
      ? await createRegistry(coordination).register(instance, { ttlSeconds: TTL_SECONDS })
      : undefined;
  return {
    ...hooksOf(program),
    stop: async () => {
      await registration?.deregister();
      await program.stop();
      await joined.stop();
      await nodes.transport.stop();
    },
  };
}

/** Returns a program's optional methods. A spread would drop those of a class instance. */
function hooksOf(program: SupervisedProgram): Omit<SupervisedProgram, "stop"> {
  return {
    ...(program.told && { told: program.told.bind(program) }),
    ...(program.asked && { asked: program.asked.bind(program) }),
    ...(program.drain && { drain: program.drain.bind(program) }),
  };
}
