import { statfs } from "node:fs/promises";
import { availableParallelism } from "node:os";
import { join } from "node:path";
import { Listeners } from "@quorate/runtime";
import { ClusterError } from "../cluster-error.ts";
import { freePorts } from "../supervisor/free-ports.ts";
import type { ClusterHealth } from "./cluster-health.ts";
import { StartTurns } from "../supervisor/restarts.ts";
import { SupervisedProcess } from "../supervisor/supervised-process.ts";
import { type ClusterFolder, keepFolder } from "./cluster-folder.ts";
import type { NodeAddresses } from "./known-nodes.ts";
import { damagesInWords, damagesOf } from "./node-parts.ts";
import type { WantedChange } from "./plan-change.ts";

const HOST = "127.0.0.1";

/** What a node's process is told when it is started. */
export interface NodeStart {
  readonly nodeId: string;
  readonly clusterId: string;
  /** This node's own folder. */
  readonly directory: string;
  /** Where each node of the cluster listens, this one among them. */
  readonly nodes: NodeAddresses;
  /** The nodes whose votes the logs begin with; the same on all nodes, and as long as the cluster lives. */
  readonly voters: readonly string[];
  /** Whether this node has never run before: an empty folder is then not one that lost its data. */
  readonly bootstrap: boolean;
  /** The folder of the keys by which its files are encrypted; without one they are not. */
  readonly keys?: string;
}

/** The program that nodes run, and its arguments. */
export interface NodeProgram extends Pick<NodeStart, "keys"> {
  readonly program: string;
  readonly args: (start: NodeStart) => readonly string[];
}

/** The nodes of a cluster, which come and go while it runs: their processes, and what its folder says. */
export class NodeProcesses<S extends object = object> {
  #folder: ClusterFolder<S>;
  readonly #program: NodeProgram;
  #addresses: NodeAddresses = {};
  #processes: readonly SupervisedProcess[] = [];
  readonly #listeners = new Listeners<[addresses: NodeAddresses]>();
  readonly #turns = new StartTurns(availableParallelism());

  private constructor(folder: ClusterFolder<S>, program: NodeProgram) {
    this.#folder = folder;
    this.#program = program;
  }

  /** Of a cluster that is to be started: its members, and whoever was on the way in or out. */
  static async of<S extends object>(
    folder: ClusterFolder<S>,
    program: NodeProgram,
  ): Promise<NodeProcesses<S>> {
    const nodes = new NodeProcesses(folder, program);
    const { nodeIds, change } = folder;
    const ids = new Set([...nodeIds, ...[change?.leaves ?? [], change?.joins ?? []].flat()]);
    for (const id of ids) await nodes.#prepare(id);
    return nodes;
  }

  get folder(): ClusterFolder<S> {
    return this.#folder;
  }

  /** Where each of them listens. */
  get addresses(): NodeAddresses {
    return this.#addresses;
  }

  get processes(): readonly SupervisedProcess[] {
    return this.#processes;
  }

  directoryOf(id: string): string {
    return join(this.#folder.path, id);
  }

  /** Told where the nodes listen, after one has come or gone. */
  onChange(listener: (addresses: NodeAddresses) => void): () => void {
    return this.#listeners.add(listener);
  }

  /** Writes to the folder what has changed. */
  async keep(changed: Partial<ClusterFolder<S>>): Promise<void> {
    const folder = { ...this.#folder, ...changed };
    await keepFolder(folder);
    this.#folder = folder;
  }

  /**
   * Resolves when all members take part; those whose data is damaged stay down, as long as the others are a
   * majority. One that is on its way in or out may fail to start.
   *
   * @throws {ClusterError} `node-failed`, with what is damaged, or what a node said.
   */
  async startAll(): Promise<void> {
    const { joins, leaves } = this.#folder.change ?? {};
    const isStaying = ({ id }: SupervisedProcess): boolean => id !== joins && id !== leaves;
    const members = this.#processes.filter(isStaying);
    const others = this.#processes.filter((node) => !isStaying(node));
    await Promise.all([
      ...members.map((node) => node.start()),
      ...others.map((node) => node.start().catch(() => {})),
    ]);
    const damaged = members.filter(({ halted }) => halted !== undefined);
    if (damaged.length === 0 || damaged.length * 2 < members.length) return;
    const reasons = damaged.map((node) => `${node.id}: ${damagesInWords(damagesOf(node))}`);
    const message = `no majority of the nodes can start: ${reasons.join("; ")}; restore a backup`;
    throw new ClusterError("node-failed", message);
  }

  /**
   * Starts a node that joins, unless it runs. It has no data yet, and no vote.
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
    if (damages.length > 0) throw new ClusterError("node-failed", damagesInWords(damages));
    this.#tell();
  }

  /** Ends a node for good, and keeps its folder. */
  async end(id: string): Promise<void> {
    await this.#processes.find((node) => node.id === id)?.stop();
    this.#processes = this.#processes.filter((node) => node.id !== id);
    const { [id]: _, ...others } = this.#addresses;
    this.#addresses = others;
    this.#tell();
  }

  /** @throws {ClusterError} `invalid-option` when somebody else is to start the node. */
  async expect(newNode: WantedChange["newNode"]): Promise<void> {
    if (!newNode) return;
    const message = "this cluster starts its nodes itself, on this machine: name none";
    throw new ClusterError("invalid-option", message);
  }

  /** The one that has the folder. */
  async disks(): Promise<NonNullable<ClusterHealth["disks"]>> {
    const { path } = this.#folder;
    const { bavail, blocks, bsize } = await statfs(path);
    return [{ node: path, freeBytes: bavail * bsize, totalBytes: blocks * bsize }];
  }

  async stop(): Promise<void> {
    await Promise.all(this.#processes.map((node) => node.stop()));
  }

  async #prepare(nodeId: string): Promise<SupervisedProcess> {
    if (!this.#addresses[nodeId]) {
      // The port of a node that is down is free, and still that node's.
      const taken = Object.values(this.#addresses).map(({ port }) => port);
      const port = (await freePorts(taken.length + 1)).find((free) => !taken.includes(free))!;
      this.#addresses = { ...this.#addresses, [nodeId]: { host: HOST, port } };
    }
    const node = new SupervisedProcess({
      id: nodeId,
      program: this.#program.program,
      args: ({ wasHalted }) => this.#program.args(this.#startOf(nodeId, wasHalted)),
      turns: this.#turns,
    });
    this.#processes = [...this.#processes.filter(({ id }) => id !== nodeId), node];
    return node;
  }

  /** At this moment: each start is told who is there. */
  #startOf(nodeId: string, wasRepaired: boolean): NodeStart {
    const { clusterId, founders: voters, change, hasStarted } = this.#folder;
    // After a repair, and once all have run and one that joined is a member, what is empty has lost its data.
    const bootstrap = !wasRepaired && (!hasStarted || change?.joins === nodeId);
    const own = { nodeId, clusterId, directory: this.directoryOf(nodeId), bootstrap };
    const { keys } = this.#program;
    return { ...own, nodes: this.#addresses, voters, ...(keys !== undefined && { keys }) };
  }

  #tell(): void {
    this.#listeners.emit(this.#addresses);
  }
}
