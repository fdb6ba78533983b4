import { DfsError, type DistributedFileSystem } from "@quorate/file-system";
import { type Clock, pause, systemClock } from "@quorate/runtime";
import type { Transport } from "@quorate/transport";
import { ClusterError } from "../cluster-error.ts";
import type { MemberChange } from "./cluster-folder.ts";
import type { NodeProcesses } from "./node-processes.ts";
import { askMembers, askStanding } from "./node-votes.ts";
import {
  givesUp,
  changeInWords,
  isSame,
  membersAfter,
  planChange,
  toleratedLosses,
  type WantedChange,
  wantedOf,
} from "./plan-change.ts";
import {
  type NodeRepair,
  type RepairedNodes,
  repairNode,
  type WritableLog,
} from "./repair-node.ts";
import { CONFIG } from "./shared-config.ts";

/** How a change of members ended. */
export interface ChangedMembers extends MemberChange {
  /** Those that there are now. */
  readonly nodeIds: readonly string[];
  /** How many of them may be lost, and the others go on. */
  readonly tolerates: number;
  /** The folder of the node that left. Nothing reads it any more. */
  readonly leftBehind?: string;
  /** What was done, in words. */
  readonly steps: readonly string[];
}

/** A change that was begun, and has not ended. */
export interface BegunChange extends MemberChange {
  /** In words: "n4 is joining". */
  readonly what: string;
  /** What was done so far, in words. */
  readonly steps: readonly string[];
  /** Why it goes on no more, until it is asked for again. */
  readonly failure?: string;
}

type ChangingNodes = Pick<NodeProcesses, "folder" | "keep" | "end"> &
  RepairedNodes & {
    /** The signal aborts when nobody waits for the node any more. */
    start(id: string, signal: AbortSignal): Promise<void>;
  };

/** What a change of members needs of the cluster. */
export interface MemberDependencies {
  readonly nodes: ChangingNodes;
  readonly transport: Transport;
  /** A client of each shard's store, by its name. */
  readonly stores: ReadonlyMap<string, WritableLog>;
  /** A node leaves when its blocks are elsewhere. */
  readonly files?: Pick<DistributedFileSystem, "drain"> | undefined;
  readonly clock?: Clock;
}

interface Run {
  readonly wanted: WantedChange;
  readonly ending: AbortController;
  readonly result: Promise<ChangedMembers>;
}

const RETRY_MS = 200;
/** A part that is electing a leader is asked again, so often before it is worth a word. */
const SILENT_ROUNDS = 20;

/**
 * Changes and repairs the members of a cluster that runs, one at a time. What is wanted is noted in the folder
 * before it begins, and every step may be repeated: so whoever finds it there can go on with it.
 */
export class MemberChanges {
  readonly #nodes: ChangingNodes;
  readonly #transport: Transport;
  readonly #stores: MemberDependencies["stores"];
  /** The names of all logs, and of the register. */
  readonly #parts: readonly string[];
  readonly #files: MemberDependencies["files"];
  readonly #clock: Clock;
  #run: Run | undefined;
  #steps: readonly string[] = [];
  #failure: string | undefined;
  #repairs = 0;
  #lastRepair: Promise<unknown> = Promise.resolve();
  #isStopped = false;

  constructor({ nodes, transport, stores, files, clock = systemClock }: MemberDependencies) {
    this.#nodes = nodes;
    this.#transport = transport;
    this.#stores = stores;
    this.#parts = [...stores.keys(), CONFIG];
    this.#files = files;
    this.#clock = clock;
  }

  /** What goes on, or has failed and waits to be asked for again. */
  get begun(): BegunChange | undefined {
    const { change } = this.#nodes.folder;
    const failure = this.#failure;
    if (!change) return undefined;
    const seen = { ...change, what: changeInWords(change), steps: this.#steps };
    return failure === undefined ? seen : { ...seen, failure };
  }

  /** Adds a node, under a name that none ever had; the others send it what they have. As `change`. */
  add(): Promise<ChangedMembers> {
    return this.change({ joins: true });
  }

  /** Takes a node out, ends its process, and keeps its folder. As `change`. */
  remove(nodeId: string): Promise<ChangedMembers> {
    return this.change({ joins: false, leaves: nodeId });
  }

  /** Puts a new node in the place of one, dead or alive, in one change. As `change`. */
  replace(nodeId: string): Promise<ChangedMembers> {
    return this.change({ joins: true, leaves: nodeId });
  }

  /**
   * Resolves when all logs and the register have the members that are wanted. To ask for what goes on already
   * is to wait for it; to remove the node that is joining gives that up.
   *
   * @throws {ClusterError} `invalid-option`, `not-ready`, `node-failed`: nothing has changed, or the folder
   *   has a note of it.
   */
  async change(wanted: WantedChange): Promise<ChangedMembers> {
    if (this.#isStopped) throw new ClusterError("not-ready", "the cluster is being ended");
    if (this.#repairs > 0) {
      throw new ClusterError("not-ready", "a node is being repaired: change nodes after that");
    }
    const before = this.#run;
    if (before && isSame(before.wanted, wanted)) return before.result;
    const { change: begun } = this.#nodes.folder;
    if (begun && givesUp(wanted, begun)) {
      const why = `${begun.joins} was removed before it had joined`;
      before?.ending.abort(new ClusterError("not-ready", why));
    } else if (before || (begun && !isSame(wantedOf(begun), wanted))) {
      const [what, remedy] = [
        begun ? changeInWords(begun) : "another change begins",
        remedyFor(begun),
      ];
      throw new ClusterError("not-ready", `${what}: wait until that is done${remedy}`);
    }
    return this.#begin(wanted, before?.result);
  }

  /** Goes on with what was begun before the cluster was started. */
  resume(): void {
    const { change } = this.#nodes.folder;
    if (!change || this.#run) return;
    this.#begin(wantedOf(change)).catch(() => {}); // the status shows why
  }

  /**
   * Gives a damaged node its data again, from the others: one node after the other, since each needs the others,
   * and while the members stay as they are, since the same ones vote again.
   *
   * @throws {ClusterError} `invalid-option`: there is nothing to repair; `not-ready`: not at the moment.
   */
  async repair(nodeId: string): Promise<NodeRepair> {
    if (this.#run) {
      const { begun } = this;
      const what = begun ? changeInWords(begun) : "the members are being changed";
      throw new ClusterError("not-ready", `${what}: repair nodes after that`);
    }
    this.#repairs++;
    const { nodes, transport, stores } = {
      nodes: this.#nodes,
      transport: this.#transport,
      stores: this.#stores,
    };
    const repair = this.#lastRepair.then(() => repairNode(nodeId, { nodes, transport, stores }));
    this.#lastRepair = repair.catch(() => {});
    try {
      return await repair;
    } finally {
      this.#repairs--;
    }
  }

  /** Leaves what goes on to the next start. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    const message =
      "the cluster is being ended, and goes on with the change when it is started again";
    this.#run?.ending.abort(new ClusterError("not-ready", message));
    await this.#run?.result.catch(() => {});
  }

  #begin(wanted: WantedChange, before?: Promise<unknown>): Promise<ChangedMembers> {
    const ending = new AbortController();
    const steps: string[] = [];
    const carryOut = (): Promise<ChangedMembers> => this.#carryOut(wanted, steps, ending.signal);
    const result = before ? before.then(carryOut, carryOut) : carryOut();
    const run = { wanted, ending, result };
    this.#run = run;
    this.#steps = steps;
    this.#failure = undefined;
    const ended = (failure?: string): void => {
      if (this.#run !== run) return;
      this.#run = undefined;
      this.#failure = failure;
    };
    result.then(
      () => ended(),
      (error: Error) => ended(error.message),
    );
    return result;
  }

  async #drain(id: string, signal: AbortSignal): Promise<void> {
    try {
      await this.#files?.drain(id, { signal });
    } catch (cause) {
      if (!(cause instanceof DfsError)) throw cause;
      // Else it has never run, and has no blocks.
      if (cause.code !== "not-found") throw new ClusterError("not-ready", cause.message, { cause });
    }
  }

  async #carryOut(
    wanted: WantedChange,
    steps: string[],
    signal: AbortSignal,
  ): Promise<ChangedMembers> {
    const nodes = this.#nodes;
    const { change: begun } = nodes.folder;
    const isNew = !begun || !isSame(wantedOf(begun), wanted);
    const change = isNew ? planChange(nodes.folder, wanted, await this.#voting()) : begun;
    if (isNew) await nodes.keep({ change });
    const { joins, leaves } = change;
    if (joins !== undefined) {
      await this.#start(joins, isNew, signal);
      steps.push(`${joins} runs, with its data in ${nodes.directoryOf(joins)}`);
    }
    const nodeIds = membersAfter(nodes.folder.nodeIds, change);
    for (const part of this.#parts) {
      await this.#haveVote(part, nodeIds, steps, signal);
      steps.push(`${nodeIds.join(", ")} vote in ${part}`);
    }
    if (leaves !== undefined) {
      await this.#drain(leaves, signal);
      await nodes.end(leaves);
      steps.push(`${leaves} has ended`);
    }
    const { formerIds } = nodes.folder;
    await nodes.keep({
      nodeIds,
      formerIds: [...formerIds, leaves ?? []].flat(),
      change: undefined,
    });
    return {
      ...change,
      nodeIds,
      tolerates: toleratedLosses(nodeIds.length),
      ...(leaves !== undefined && { leftBehind: nodes.directoryOf(leaves) }),
      steps,
    };
  }

  async #start(id: string, isNew: boolean, signal: AbortSignal): Promise<void> {
    const nodes = this.#nodes;
    try {
      await nodes.start(id, signal);
    } catch (error) {
      signal.throwIfAborted(); // whoever comes next goes on with it, or gives it up
      // No log has heard of one that is new: without it, all is as before.
      if (isNew) {
        await nodes.end(id);
        await nodes.keep({ change: undefined, formerIds: [...nodes.folder.formerIds, id] });
      }
      throw error;
    }
  }

  /** Asks until it is so: only the leader can do it, and there may be none at the moment. */
  async #haveVote(
    part: string,
    voters: readonly string[],
    steps: string[],
    signal: AbortSignal,
  ): Promise<void> {
    for (let round = 1; ; round++) {
      const reasons: string[] = [];
      for (const { id } of this.#nodes.processes.filter(({ isUp }) => isUp)) {
        signal.throwIfAborted();
        const admission = await askMembers(this.#transport, id, part, voters, signal);
        if (admission.votes) return;
        reasons.push(`${id}: ${admission.reason}`);
      }
      if (round === SILENT_ROUNDS) steps.push(`${part} cannot change yet (${reasons.join(", ")})`);
      await pause(this.#clock, RETRY_MS, [signal]);
      signal.throwIfAborted();
    }
  }

  /** The nodes that are up, and vote everywhere. */
  async #voting(): Promise<string[]> {
    const nodes = this.#nodes.processes.filter(({ isUp }) => isUp);
    const voting = await Promise.all(
      nodes.map(async ({ id }) => {
        const standings = this.#parts.map((part) => askStanding(this.#transport, id, part));
        const all = await Promise.all(standings).catch(() => []);
        return all.length > 0 && all.every(({ votes }) => votes) ? [id] : [];
      }),
    );
    return voting.flat();
  }
}

function remedyFor(begun: MemberChange | undefined): string {
  return begun?.joins === undefined ? "" : `, or remove ${begun.joins} to give it up`;
}
