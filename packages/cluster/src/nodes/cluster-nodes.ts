import { resolve } from "node:path";
import type { KvClient } from "@quorate/kv";
import { CleanupStack, emitWarning } from "@quorate/runtime/internal";
import { systemClock } from "@quorate/runtime";
import { is, messageOf, required } from "@quorate/runtime/options/internal";
import { ClusterError, validate } from "../cluster-error.ts";
import { encodePartStart, type PartStart } from "./part-start.ts";
import type { Log } from "../supervisor/log.ts";
import { stderrPrinter } from "../supervisor/process-output.ts";
import { SupervisedProcess } from "../supervisor/supervised-process.ts";
import type { ClusterDirectory } from "./cluster-directory.ts";
import { ConnectedNodes, type StoreOptions } from "./connected-nodes.ts";
import { keepRepairing } from "./keep-repairing.ts";
import { KnownNodes } from "./known-nodes.ts";
import { openKeys } from "./node-keys.ts";
import { hasLostData } from "./node-parts.ts";
import { NodeProcesses, type NodeStart } from "./node-processes.ts";

/**
 * Timeout for the first election of each shard. It includes log replay: after a crash of all nodes,
 * 100,000 orders take 8 to 13 s on two busy cores.
 */
const LEADER_TIMEOUT_MS = 120_000;

/** Options for `ClusterNodes.open`. */
export interface ClusterNodesOptions extends StoreOptions {
  /** The path of the module that nodes run, which calls `runNode`. */
  readonly program: string;
  /** Returns a node's arguments. @default one argument: the `NodeOptions` as JSON */
  readonly args?: (start: NodeStart) => readonly string[];
  /**
   * The name of this process, unique among the processes that connect to the nodes.
   *
   * @default "supervisor"
   */
  readonly nodeId?: string;
  /**
   * The directory of the keys that encrypt the nodes' files. `createKey` of `@quorate/encryption`
   * creates them.
   *
   * @default no encryption
   */
  readonly keys?: string | undefined;
}

/**
 * A cluster of nodes on this machine: starts them, connects to them and changes their membership.
 */
export class ClusterNodes<S extends object = object>
  extends ConnectedNodes<NodeProcesses<S>>
  implements AsyncDisposable
{
  readonly #program: string;
  readonly #isEncrypted: boolean;
  readonly #cleanup = new CleanupStack();

  private constructor(processes: NodeProcesses<S>, options: ClusterNodesOptions) {
    const { nodeId = "supervisor" } = options;
    const { addresses: peers, directory } = processes;
    const known = KnownNodes.connect({ nodeId, clusterId: directory.clusterId, peers });
    super(processes, known, options);
    this.#program = options.program;
    this.#isEncrypted = options.keys !== undefined;
    processes.onChange((addresses) => {
      known.update(addresses);
      for (const node of processes.processes) node.send(addresses);
    });
  }

  /**
   * Opens the cluster in a data directory, which the caller has locked. No node is started yet.
   *
   * @throws {ClusterError} `invalid-option` if an option is invalid or the keys cannot be read.
   */
  static async open<S extends object>(
    directory: ClusterDirectory<S>,
    options: ClusterNodesOptions,
  ): Promise<ClusterNodes<S>> {
    validate.argument("directory.clusterId", directory?.clusterId, is.string);
    validate.options("ClusterNodes.open", options, {
      program: required(is.anything),
      shards: required(is.arrayOf(is.nonEmptyString)),
      laterShards: is.arrayOf(is.nonEmptyString),
      args: is.function,
      nodeId: is.nonEmptyString,
      keys: is.nonEmptyString,
      timeoutMs: is.anything,
      backup: is.object(),
      leaderless: is.arrayOf(is.nonEmptyString),
      queue: is.boolean,
      files: is.boolean,
    });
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
    const processes = await NodeProcesses.of(directory, own);
    await processes.addStores(options.laterShards ?? []);
    const nodes = new ClusterNodes(processes, options);
    const { transport } = nodes.known;
    nodes.#cleanup.add(() => transport.stop());
    await transport.start();
    return nodes;
  }

  /**
   * Starts the nodes and resolves when every store has a leader. An interrupted membership change
   * is resumed, and a node whose directory has been deleted is repaired.
   *
   * @throws {ClusterError} `node-failed`, `not-ready`. Call `stop` afterwards.
   */
  async start(): Promise<void> {
    this.#cleanup.add(() => this.processes.stop());
    this.#cleanup.add(() => this.disconnect());
    this.#cleanup.add(() => this.members.stop());
    await this.processes.startAll();
    await Promise.all(this.clients().map(([name, kv]) => requireLeader(name, kv)));
    await this.processes.markStarted();
    this.members.resume();
    const { processes: nodes } = this;
    const due = {
      lost: () => nodes.processes.filter(hasLostData).map(({ id }) => id),
      recorded: () => nodes.directory.change?.repairs,
    };
    const stopRepairing = keepRepairing(due, this.members, repairWarnings(), systemClock);
    this.#cleanup.add(() => Promise.all([stopRepairing(), this.members.stop()]));
  }

  /**
   * Creates a supervised process that runs the same program with the arguments `kind` and its
   * `PartStart` as JSON. It is notified of address changes. The caller starts and stops it.
   *
   * @internal
   */
  part(kind: string, own: Omit<PartStart, "clusterId" | "nodes" | "settings">): SupervisedProcess {
    const { clusterId, settings } = this.processes.directory;
    const startArguments = (): PartStart => {
      const isEncrypted = this.#isEncrypted;
      return { clusterId, settings, nodes: this.processes.addresses, isEncrypted, ...own };
    };
    const args = (): string[] => [kind, encodePartStart(startArguments())];
    const env = { QUORATE_PROCESS_NAME: kind };
    const process = new SupervisedProcess({ id: own.id, program: this.#program, args, env });
    this.processes.onChange((addresses) => process.send(addresses));
    return process;
  }

  /**
   * Returns the process of a node, for example to kill or pause it.
   *
   * @throws {ClusterError} `invalid-option` if the node is unknown.
   */
  process(nodeId: string): SupervisedProcess {
    const found = this.processes.processes.find(({ id }) => id === nodeId);
    if (!found) throw new ClusterError("invalid-option", `unknown node ${nodeId}`);
    return found;
  }

  /** Disconnects the clients and stops the nodes. */
  stop(): Promise<void> {
    return this.#cleanup.run();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }
}

/** Reports each reason once, although the repair is attempted every few seconds. */
function repairWarnings(): Pick<Log, "info" | "warn"> {
  const reported = new Set<string>();
  return {
    info: (message) => {
      reported.clear();
      stderrPrinter().print("supervisor", message);
    },
    warn: (message, { error }: { readonly error?: unknown } = {}) => {
      const warning = `${message}: ${messageOf(error)}`;
      if (!reported.has(warning)) emitWarning("QUORATE_NOT_REPAIRED", warning, { err: error });
      reported.add(warning);
    },
  };
}

async function requireLeader(shard: string, kv: KvClient): Promise<void> {
  try {
    await kv.get("a leader", { timeoutMs: LEADER_TIMEOUT_MS });
  } catch (cause) {
    const message = `no leader of ${shard} was elected: ${(cause as Error).message}`;
    throw new ClusterError("not-ready", message, { cause });
  }
}
