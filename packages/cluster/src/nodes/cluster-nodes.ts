import { resolve } from "node:path";
import type { KvClient } from "@quorate/kv";
import { CleanupStack } from "@quorate/runtime";
import { ClusterError } from "../cluster-error.ts";
import type { PartStart } from "./parts.ts";
import { SupervisedProcess } from "../supervisor/supervised-process.ts";
import type { ClusterFolder } from "./cluster-folder.ts";
import { ConnectedNodes, type StoreOptions } from "./connected-nodes.ts";
import { KnownNodes } from "./known-nodes.ts";
import { openKeys } from "./node-keys.ts";
import { NodeProcesses, type NodeStart } from "./node-processes.ts";

/**
 * How long the nodes may take to elect the first leader of each shard. Each node applies its logs again
 * meanwhile: after all were killed, 100,000 orders take 8 to 13 s on two busy cores.
 */
const LEADER_TIMEOUT_MS = 120_000;

/** Which nodes a cluster has, and how this process uses them. */
export interface ClusterNodesOptions extends StoreOptions {
  /** The path of the module that nodes run, which calls `runNode`. */
  readonly program: string;
  /** @default one argument: `NodeOptions` as JSON */
  readonly args?: (start: NodeStart) => readonly string[];
  /**
   * The name of this process among all that talk to the nodes.
   *
   * @default "supervisor"
   */
  readonly nodeId?: string;
  /**
   * The folder of the keys by which all that the nodes keep is encrypted, as `createKey` of `@quorate/encryption` makes
   * them.
   *
   * @default none: it is not encrypted
   */
  readonly keys?: string | undefined;
}

/** The nodes of a cluster on this machine, as the program has them that starts, uses and changes them. */
export class ClusterNodes<S extends object = object>
  extends ConnectedNodes<NodeProcesses<S>>
  implements AsyncDisposable
{
  readonly #program: string;
  readonly #isEncrypted: boolean;
  readonly #cleanup = new CleanupStack();

  private constructor(processes: NodeProcesses<S>, options: ClusterNodesOptions) {
    const { nodeId = "supervisor" } = options;
    const { addresses: peers, folder } = processes;
    const known = KnownNodes.connect({ nodeId, clusterId: folder.clusterId, peers });
    super(processes, known, options);
    this.#program = options.program;
    this.#isEncrypted = options.keys !== undefined;
    processes.onChange((addresses) => {
      known.update(addresses);
      for (const node of processes.processes) node.tell(addresses);
    });
  }

  /**
   * Of the cluster in a folder, which the caller has locked. No node is started yet.
   *
   * @throws {ClusterError} `invalid-option`: there are no keys where they should be.
   */
  static async open<S extends object>(
    folder: ClusterFolder<S>,
    options: ClusterNodesOptions,
  ): Promise<ClusterNodes<S>> {
    const {
      program,
      shards,
      queue,
      files,
      leaderless,
      args = (start) => [JSON.stringify({ ...start, shards, queue, files, leaderless })],
    } = options;
    const keys = options.keys === undefined ? undefined : resolve(options.keys);
    if (keys !== undefined) await openKeys(keys);
    const own = { program, args, ...(keys !== undefined && { keys }) };
    const processes = await NodeProcesses.of(folder, own);
    const nodes = new ClusterNodes(processes, options);
    const { transport } = nodes.known;
    nodes.#cleanup.add(() => transport.stop());
    await transport.start();
    return nodes;
  }

  /**
   * Resolves when every store has a leader, and goes on with a change of members that had begun.
   *
   * @throws {ClusterError} `node-failed`, `not-ready`; then call `stop`.
   */
  async start(): Promise<void> {
    this.#cleanup.add(() => this.processes.stop());
    this.#cleanup.add(() => this.disconnect());
    this.#cleanup.add(() => this.members.stop());
    await this.processes.startAll();
    await Promise.all(this.clients().map(([name, kv]) => requireLeader(name, kv)));
    if (!this.processes.folder.hasStarted) await this.processes.keep({ hasStarted: true });
    this.members.resume();
  }

  /**
   * A process that runs the same program and is no node: of `kind`, with its `PartStart` as JSON. It is told where the
   * nodes are; the caller starts and stops it.
   */
  part(kind: string, own: Omit<PartStart, "clusterId" | "nodes" | "settings">): SupervisedProcess {
    const { clusterId, settings } = this.processes.folder;
    const told = (): PartStart => {
      const isEncrypted = this.#isEncrypted;
      return { clusterId, settings, nodes: this.processes.addresses, isEncrypted, ...own };
    };
    const args = (): string[] => [kind, JSON.stringify(told())];
    const process = new SupervisedProcess({ id: own.id, program: this.#program, args });
    this.processes.onChange((addresses) => process.tell(addresses));
    return process;
  }

  /** The process of a node, to kill or pause. @throws {ClusterError} `invalid-option`: there is none. */
  process(nodeId: string): SupervisedProcess {
    const found = this.processes.processes.find(({ id }) => id === nodeId);
    if (!found) throw new ClusterError("invalid-option", `there is no node ${nodeId}`);
    return found;
  }

  /** Disconnects, and ends the nodes. */
  stop(): Promise<void> {
    return this.#cleanup.run();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }
}

async function requireLeader(shard: string, kv: KvClient): Promise<void> {
  try {
    await kv.get("a leader", { timeoutMs: LEADER_TIMEOUT_MS });
  } catch (cause) {
    const message = `no leader of ${shard} was elected: ${(cause as Error).message}`;
    throw new ClusterError("not-ready", message, { cause });
  }
}
