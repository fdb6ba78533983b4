import { type Clock, pause } from "@quorate/runtime";
import type { Transport } from "@quorate/transport";
import { ChangeRejected, ClusterError } from "../cluster-error.ts";
import type { SupervisedProcess } from "../supervisor/supervised-process.ts";
import { abortUnless } from "./abort-unless.ts";
import type { Admission } from "./admission.ts";
import type { ClusterDirectory } from "./cluster-directory.ts";
import { environmentOf } from "./environment.ts";
import { prepareToRejoin } from "./joined-parts.ts";
import { damagesOf } from "./node-parts.ts";
import { requestMembers, fetchStanding, requestAdmission, requestRemoval } from "./node-votes.ts";
import { describeChange, toleratedLosses } from "./plan-change.ts";
import { CONFIG } from "./shared-config.ts";

/** The result of repairing a node. */
export interface NodeRepair {
  readonly nodeId: string;
  /** The directories in which the corrupt data was quarantined. They are no longer used. */
  readonly setAside: readonly string[];
  /** The parts in which the node had lost its vote and has been readmitted. */
  readonly admitted: readonly string[];
}

type RepairedProcess = Pick<SupervisedProcess, "id" | "isUp" | "halted" | "startAgain"> & {
  /** Queries the process, if it runs on another machine. */
  look?(): Promise<void>;
};

/** The nodes of a cluster, as a repair needs them. */
export interface RepairedNodes {
  /** The current node processes. */
  readonly processes: readonly RepairedProcess[];
  directoryOf(id: string): string;
  /** Reads the members and the added stores again, if other processes can change them. */
  refresh?(): Promise<void>;
}

interface RepairDependencies {
  readonly nodes: RepairedNodes & {
    readonly directory: ClusterDirectory;
    keep(changed: Pick<ClusterDirectory, "change">): Promise<void>;
  };
  readonly transport: Transport;
  readonly clock: Clock;
  /** Has the name of each log as a key. */
  readonly stores: ReadonlyMap<string, unknown>;
  /** Receives the completed steps, human-readable. */
  readonly steps: string[];
  readonly signal: AbortSignal;
}

const RETRY_MS = 200;
/** Attempts before a delay is reported in `steps`. An election makes a few attempts fail. */
const QUIET_ATTEMPTS = 20;

/**
 * Restores a node from the other nodes with a membership change: every log removes it, it restarts
 * without its corrupt parts as a joining node, and every log adds it again. Each step follows from
 * the node's state, so any gateway can resume a recorded repair.
 */
export class Repair {
  readonly #nodeId: string;
  readonly #dependencies: RepairDependencies;
  readonly #setAside: string[] = [];
  readonly #admitted = new Set<string>();

  constructor(nodeId: string, dependencies: RepairDependencies) {
    this.#nodeId = nodeId;
    this.#dependencies = dependencies;
  }

  /**
   * @throws {ClusterError} `invalid-option` if the node is unknown or needs no repair. `not-ready`
   *   if the other nodes are no majority, in which case its data is not moved. `node-failed`.
   */
  async run(): Promise<NodeRepair> {
    await this.#refresh();
    if (this.#isRecorded || (await this.#begin())) await this.#complete();
    return { nodeId: this.#nodeId, setAside: this.#setAside, admitted: [...this.#admitted] };
  }

  get #node(): RepairedProcess {
    const node = this.#dependencies.nodes.processes.find(({ id }) => id === this.#nodeId);
    if (!node) throw new ClusterError("invalid-option", `unknown node ${this.#nodeId}`);
    return node;
  }

  get #isRecorded(): boolean {
    return this.#dependencies.nodes.directory.change?.repairs === this.#nodeId;
  }

  get #parts(): readonly string[] {
    return [...this.#dependencies.stores.keys(), CONFIG];
  }

  async #refresh(): Promise<void> {
    await this.#dependencies.nodes.refresh?.();
    await this.#node.look?.();
  }

  /** Records the repair, which excludes other changes. Returns false if it needs no record. */
  async #begin(): Promise<boolean> {
    const { nodes } = this.#dependencies;
    this.#requireNoChange();
    const damages = damagesOf(this.#node);
    if (!damages.some(({ part }) => this.#parts.includes(part))) {
      // A leaderless store has no votes, and its replicas resynchronize automatically.
      if (damages.length > 0) {
        await this.#restart();
        return false;
      }
      if ((await this.#partsWithoutVote().catch(unreachable(this.#nodeId))).length === 0) {
        const message = `${this.#nodeId} is not damaged, and votes everywhere`;
        throw new ClusterError("invalid-option", message);
      }
    }
    this.#requireNoChange();
    this.#requireMajority();
    await nodes.keep({ change: { repairs: this.#nodeId } });
    return true;
  }

  #requireNoChange(): void {
    const { change } = this.#dependencies.nodes.directory;
    if (change) throw new ChangeRejected(`${describeChange(change)}: repair nodes after that`);
  }

  #requireMajority(): void {
    const { processes } = this.#dependencies.nodes;
    const down = processes.filter(({ id, isUp }) => id !== this.#nodeId && !isUp);
    if (down.length + 1 <= toleratedLosses(processes.length)) return;
    const names = down.map(({ id }) => id).join(" and ");
    const cause = down.length > 0 ? `${names} ${down.length === 1 ? "is" : "are"} down: ` : "";
    throw new ChangeRejected(
      `${cause}${this.#nodeId} needs a majority of the nodes without it. ` +
        'If a majority has lost its data, restore a backup with "up --restore" or "backup restore"',
    );
  }

  /** Returns when the node votes in every part, and the record has been cleared. */
  async #complete(): Promise<void> {
    const { clock, steps, signal } = this.#dependencies;
    for (let attempt = 1; ; attempt++) {
      const obstacle = await this.#attempt();
      if (obstacle === undefined) return;
      if (attempt === QUIET_ATTEMPTS) steps.push(obstacle);
      await pause(clock, RETRY_MS, [signal]);
      signal.throwIfAborted();
    }
  }

  /** Returns what prevents the repair from finishing, if anything. */
  async #attempt(): Promise<string | undefined> {
    const { nodes, stores, steps } = this.#dependencies;
    const nodeId = this.#nodeId;
    const failure = await this.#refresh().catch(messageIfNotReady);
    if (failure !== undefined) return failure;
    if (!this.#isRecorded) return this.#requireRepaired();
    if (this.#node.halted) {
      for (const part of stores.keys()) {
        const obstacle = await this.#remove(part);
        if (obstacle !== undefined) return obstacle;
      }
      steps.push(`${nodeId} was removed from every log`);
      await this.#restart();
      steps.push(`${nodeId} runs without its corrupt data`);
    }
    for (const part of this.#parts) {
      const obstacle = await this.#add(part);
      if (obstacle !== undefined) return obstacle;
    }
    const missing = await this.#partsWithoutVote().catch(() => this.#parts);
    if (missing.length > 0) return `${nodeId} does not vote in ${missing.join(", ")} yet`;
    if (!this.#isRecorded) return undefined;
    return nodes.keep({ change: undefined }).then(() => undefined, messageIfNotReady);
  }

  /** Another gateway has finished the repair, or has begun to remove the node instead. */
  async #requireRepaired(): Promise<undefined> {
    if ((await this.#partsWithoutVote().catch(() => this.#parts)).length === 0) return;
    throw new ClusterError("not-ready", `another gateway has ended the repair of ${this.#nodeId}`);
  }

  #remove(part: string): Promise<string | undefined> {
    const { transport } = this.#dependencies;
    return this.#requestFromAny(
      part,
      () => this.#node.halted !== undefined,
      (voter, signal) => requestRemoval(transport, voter, part, this.#nodeId, signal),
    );
  }

  async #add(part: string): Promise<string | undefined> {
    const { nodes, transport } = this.#dependencies;
    const standing = await fetchStanding(transport, this.#nodeId, part).catch(() => undefined);
    if (!standing) return `${this.#nodeId} does not respond`;
    // The request is sent even if the node seems to vote: it may not have learned of its removal.
    // The register needs the whole list, because it drops a member without data before adding it.
    const obstacle = await this.#requestFromAny(
      part,
      () => this.#node.isUp,
      (voter, signal) =>
        part === CONFIG
          ? requestMembers(transport, voter, part, nodes.directory.nodeIds, signal)
          : requestAdmission(transport, voter, part, this.#nodeId, signal),
    );
    if (obstacle === undefined && !standing.votes) this.#admitted.add(part);
    return obstacle;
  }

  /**
   * Sends a request to each node until one, the leader of a log, carries it out. Another
   * gateway may be ahead of this one, so a request is sent and awaited only while it is needed.
   *
   * @returns undefined once a node reports success (`votes`, also for a removal), or the obstacle
   */
  async #requestFromAny(
    part: string,
    isNeeded: () => boolean,
    request: (voter: string, signal: AbortSignal) => Promise<Admission>,
  ): Promise<string | undefined> {
    const { nodes, clock, signal } = this.#dependencies;
    const isCurrent = (): boolean => this.#isRecorded && isNeeded();
    const reasons: string[] = [];
    for (const { id } of nodes.processes.filter(({ isUp }) => isUp)) {
      const failure = await this.#refresh().catch(messageIfNotReady);
      if (failure !== undefined) return failure;
      if (!isCurrent()) return `${this.#nodeId} is down or restarting`;
      const result = await abortUnless(isCurrent, clock, signal, (own) => request(id, own));
      signal.throwIfAborted();
      if (result.votes) return undefined;
      reasons.push(`${id}: ${result.reason}`);
    }
    return `${part} cannot change yet (${reasons.join(", ")})`;
  }

  async #restart(): Promise<void> {
    const { nodes, transport } = this.#dependencies;
    const node = this.#node;
    // On several machines the cluster has no directory, and the node prepares its own.
    if (nodes.directory.path !== "") {
      const { fileSystem } = environmentOf(transport);
      const directory = nodes.directoryOf(node.id);
      this.#setAside.push(...(await prepareToRejoin(fileSystem, directory, damagesOf(node))));
    }
    await node.startAgain();
  }

  /** @throws {TransportError} */
  async #partsWithoutVote(): Promise<readonly string[]> {
    const { transport } = this.#dependencies;
    const parts = this.#parts;
    const standings = await Promise.all(
      parts.map((part) => fetchStanding(transport, this.#nodeId, part)),
    );
    return parts.filter((_, index) => !standings[index]!.votes);
  }
}

function messageIfNotReady(error: unknown): string {
  if (error instanceof ClusterError && error.code === "not-ready") return error.message;
  throw error;
}

function unreachable(id: string): (error: Error) => never {
  return (error) => {
    throw new ClusterError("not-ready", `${id} does not respond: ${error.message}`);
  };
}
