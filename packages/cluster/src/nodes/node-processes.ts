import { statfs } from "node:fs/promises";
import { availableParallelism } from "node:os";
import { join } from "node:path";
import { Listeners } from "@quorate/runtime/internal";
import { ClusterError } from "../cluster-error.ts";
import { freePorts } from "../supervisor/free-ports.ts";
import type { ClusterHealth } from "./cluster-health.ts";
import { StartLimiter } from "../supervisor/restarts.ts";
import { SupervisedProcess } from "../supervisor/supervised-process.ts";
import {
  type AddedStores,
  type ClusterDirectory,
  writeClusterManifest,
} from "./cluster-directory.ts";
import type { NodeAddresses } from "./known-nodes.ts";
import { describeDamages, damagesOf, hasLostData } from "./node-parts.ts";
import { participantsOf, type WantedChange } from "./plan-change.ts";

const HOST = "127.0.0.1";

/** The startup arguments of a node process. */
export interface NodeStart {
  readonly nodeId: string;
  readonly clusterId: string;
  /** This node's data directory. */
  readonly directory: string;
  /** The addresses of all nodes, including this one. */
  readonly nodes: NodeAddresses;
  /** The initial voters of every log. They are the same on all nodes and never change. */
  readonly voters: readonly string[];
  /** True if this node has never run, so that an empty directory does not mean data loss. */
  readonly bootstrap: boolean;
  /** True if the node has run before. It then halts for a repair if all of its data is gone. @internal */
  readonly hasRun?: boolean;
  /** The directory of the encryption keys. Without it, the node's files are not encrypted. */
  readonly keys?: string;
  /** The stores that the node runs in addition to the cluster's initial ones. @internal */
  readonly addedStores?: AddedStores | undefined;
}

/** The program that nodes run, and its arguments. */
export interface NodeProgram extends Pick<NodeStart, "keys"> {
  readonly program: string;
  readonly args: (start: NodeStart) => readonly string[];
}

/** The node processes of a local cluster, together with the membership in `cluster.json`. */
export class NodeProcesses<S extends object = object> {
  #directory: ClusterDirectory<S>;
  readonly #program: NodeProgram;
  #addresses: NodeAddresses = {};
  #processes: readonly SupervisedProcess[] = [];
  readonly #listeners = new Listeners<[addresses: NodeAddresses]>();
  readonly #turns = new StartLimiter(availableParallelism());

  private constructor(directory: ClusterDirectory<S>, program: NodeProgram) {
    this.#directory = directory;
    this.#program = program;
  }

  /** Prepares processes for the members and for any node that is joining or leaving. */
  static async of<S extends object>(
    directory: ClusterDirectory<S>,
    program: NodeProgram,
  ): Promise<NodeProcesses<S>> {
    const nodes = new NodeProcesses(directory, program);
    for (const id of participantsOf(directory)) await nodes.#prepare(id);
    return nodes;
  }

  get directory(): ClusterDirectory<S> {
    return this.#directory;
  }

  /** The address of each node. */
  get addresses(): NodeAddresses {
    return this.#addresses;
  }

  get processes(): readonly SupervisedProcess[] {
    return this.#processes;
  }

  directoryOf(id: string): string {
    return join(this.#directory.path, id);
  }

  /** Calls `listener` with the new addresses after a node is added or removed. */
  onChange(listener: (addresses: NodeAddresses) => void): () => void {
    return this.#listeners.add(listener);
  }

  /** Persists a change to `cluster.json`. */
  async keep(changed: Partial<ClusterDirectory<S>>): Promise<void> {
    const directory = { ...this.#directory, ...changed };
    await writeClusterManifest(directory);
    this.#directory = directory;
  }

  /** Records those of the stores that the cluster lacks. Call it before the nodes start. */
  async addStores(names: readonly string[]): Promise<void> {
    const { nodeIds: voters, addedStores = {} } = this.#directory;
    const missing = names.filter((name) => !Object.hasOwn(addedStores, name));
    if (missing.length === 0) return;
    const added = Object.fromEntries(missing.map((name) => [name, { voters, isNew: true }]));
    await this.keep({ addedStores: { ...addedStores, ...added } });
  }

  /** Records that the nodes have run all stores. From then on, missing data means data loss. */
  async markStarted(): Promise<void> {
    const { hasStarted, addedStores } = this.#directory;
    if (hasStarted && !this.hasNewStores) return;
    const started = Object.entries(addedStores ?? {}).map(([name, { voters }]) => [
      name,
      { voters },
    ]);
    await this.keep({ hasStarted: true, addedStores: addedStores && Object.fromEntries(started) });
  }

  /** True from `addStores` until `markStarted`, also across a crash. */
  get hasNewStores(): boolean {
    return Object.values(this.#directory.addedStores ?? {}).some(({ isNew }) => isNew);
  }

  /**
   * Starts all nodes. Members with corrupt data stay down if the others form a majority. A node
   * that is joining or leaving may fail to start.
   *
   * @throws {ClusterError} `node-failed`, with the corrupt files or a node's exit reason.
   */
  async startAll(): Promise<void> {
    const { joins, leaves } = this.#directory.change ?? {};
    const isStaying = ({ id }: SupervisedProcess): boolean => id !== joins && id !== leaves;
    const members = this.#processes.filter(isStaying);
    const others = this.#processes.filter((node) => !isStaying(node));
    await Promise.all([
      ...members.map((node) => node.start()),
      ...others.map((node) => node.start().catch(() => {})),
    ]);
    const damaged = members.filter(({ halted }) => halted !== undefined);
    if (damaged.length === 0 || damaged.length * 2 < members.length) return;
    const reasons = damaged.map((node) => `${node.id}: ${describeDamages(damagesOf(node))}`);
    const command = damaged.some(hasLostData)
      ? ' into a new directory with "up --restore PLACE"'
      : "";
    const message = `no majority of the nodes can start: ${reasons.join("; ")}; restore a backup${command}`;
    throw new ClusterError("node-failed", message);
  }

  /**
   * Starts a joining node unless it is already up. It has no data and no vote yet.
   *
   * @throws {ClusterError} `node-failed`.
   */
  async start(id: string): Promise<void> {
    const known = this.#processes.find((node) => node.id === id);
    if (known?.isUp) return;
    await known?.stop();
    const node = await this.#prepare(id);
    await node.start();
    const damages = damagesOf(node);
    if (damages.length > 0) throw new ClusterError("node-failed", describeDamages(damages));
    this.#notify();
  }

  /** Stops a node permanently. Its data directory is retained. */
  async end(id: string): Promise<void> {
    await this.#processes.find((node) => node.id === id)?.stop();
    this.#processes = this.#processes.filter((node) => node.id !== id);
    const { [id]: _, ...others } = this.#addresses;
    this.#addresses = others;
    this.#notify();
  }

  /**
   * @throws {ClusterError} `invalid-option` if `newNode` is set: a local cluster names its nodes.
   */
  async expect(newNode: WantedChange["newNode"]): Promise<void> {
    if (!newNode) return;
    const message = "a local cluster starts its own nodes: omit the new node's name and address";
    throw new ClusterError("invalid-option", message);
  }

  /** Returns the usage of the disk that holds the data directory. */
  async disks(): Promise<NonNullable<ClusterHealth["disks"]>> {
    const { path } = this.#directory;
    const { bavail, blocks, bsize } = await statfs(path);
    return [{ node: path, freeBytes: bavail * bsize, totalBytes: blocks * bsize }];
  }

  async stop(): Promise<void> {
    await Promise.all(this.#processes.map((node) => node.stop()));
  }

  async #prepare(nodeId: string): Promise<SupervisedProcess> {
    if (!this.#addresses[nodeId]) {
      // The port of a node that is down appears free, but is still assigned to that node.
      const taken = Object.values(this.#addresses).map(({ port }) => port);
      const port = (await freePorts(taken.length + 1)).find((free) => !taken.includes(free))!;
      this.#addresses = { ...this.#addresses, [nodeId]: { host: HOST, port } };
    }
    const node = new SupervisedProcess({
      id: nodeId,
      program: this.#program.program,
      args: ({ wasHalted }) => this.#program.args(this.#startArguments(nodeId, wasHalted)),
      env: { QUORATE_PROCESS_NAME: "node" },
      turns: this.#turns,
    });
    this.#processes = [...this.#processes.filter(({ id }) => id !== nodeId), node];
    return node;
  }

  /** Computes the arguments for one start, with the current addresses. */
  #startArguments(nodeId: string, wasRepaired: boolean): NodeStart {
    const { clusterId, founders: voters, change, hasStarted, addedStores } = this.#directory;
    // An empty directory means data loss, except on the first run of the cluster or of a joining
    // node.
    const hasRun = hasStarted && change?.joins !== nodeId;
    const bootstrap = !wasRepaired && !hasRun;
    const own = { nodeId, clusterId, directory: this.directoryOf(nodeId), bootstrap, hasRun };
    const { keys } = this.#program;
    const optional = { ...(keys !== undefined && { keys }), ...(addedStores && { addedStores }) };
    return { ...own, nodes: this.#addresses, voters, ...optional };
  }

  #notify(): void {
    this.#listeners.emit(this.#addresses);
  }
}
