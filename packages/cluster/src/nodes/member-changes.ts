import { DfsError, type DistributedFileSystem } from "@quorate/file-system";
import { type Clock, pause, systemClock } from "@quorate/runtime";
import type { Transport } from "@quorate/transport";
import { ChangeRejected, ClusterError } from "../cluster-error.ts";
import type { MemberChange } from "./cluster-directory.ts";
import type { NodeProcesses } from "./node-processes.ts";
import { askMembers, fetchStanding } from "./node-votes.ts";
import {
  cancels,
  describeChange,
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

/** The result of a membership change. */
export interface ChangedMembers extends MemberChange {
  /** The members after the change. */
  readonly nodeIds: readonly string[];
  /** The number of nodes that can fail without making the cluster unavailable. */
  readonly tolerates: number;
  /** The data directory of the node that left. It is no longer used. */
  readonly leftBehind?: string;
  /** The completed steps, human-readable. */
  readonly steps: readonly string[];
}

/** A membership change in progress. */
export interface PendingChange extends MemberChange {
  /** A summary, such as "n4 is joining". */
  readonly what: string;
  /** The steps completed so far, human-readable. */
  readonly steps: readonly string[];
  /** The error that interrupted the change. Requesting the change again resumes it. */
  readonly failure?: string;
}

type ChangingNodes = Pick<NodeProcesses, "folder" | "keep" | "end"> &
  RepairedNodes & {
    /** `signal` aborts when the change is cancelled. */
    start(id: string, signal: AbortSignal): Promise<void>;
  };

/**
 * The dependencies of `MemberChanges`.
 *
 * @internal
 */
export interface MemberDependencies {
  readonly nodes: ChangingNodes;
  readonly transport: Transport;
  /** A client of each shard's store, by its name. It may grow between membership changes. */
  readonly stores: ReadonlyMap<string, WritableLog>;
  /** The file system, if any. A node's blocks are moved to other nodes before it leaves. */
  readonly files?: Pick<DistributedFileSystem, "drain"> | undefined;
  readonly clock?: Clock;
}

interface Run {
  readonly wanted: WantedChange;
  readonly abort: AbortController;
  readonly result: Promise<ChangedMembers>;
}

const RETRY_MS = 200;
/** Attempts before a delay is reported in `steps`. An election makes a few attempts fail. */
const QUIET_ATTEMPTS = 20;

/**
 * Changes and repairs the membership of a running cluster, one operation at a time. A change is
 * persisted before it starts and every step is idempotent, so it can be resumed after a crash.
 */
export class MemberChanges {
  readonly #nodes: ChangingNodes;
  readonly #transport: Transport;
  readonly #stores: MemberDependencies["stores"];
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
    this.#files = files;
    this.#clock = clock;
  }

  /** The names of all logs and of the configuration register. */
  get #parts(): readonly string[] {
    return [...this.#stores.keys(), CONFIG];
  }

  /** The change that is in progress, or that failed and can be requested again. */
  get pending(): PendingChange | undefined {
    const { change } = this.#nodes.folder;
    const failure = this.#failure;
    if (!change) return undefined;
    const seen = { ...change, what: describeChange(change), steps: this.#steps };
    return failure === undefined ? seen : { ...seen, failure };
  }

  /** @deprecated Use `pending`. */
  get begun(): PendingChange | undefined {
    return this.pending;
  }

  /** Adds a node with a new name. The other nodes send it their data. See `change`. */
  add(): Promise<ChangedMembers> {
    return this.change({ joins: true });
  }

  /** Removes a node and stops its process. Its data directory is retained. See `change`. */
  remove(nodeId: string): Promise<ChangedMembers> {
    return this.change({ joins: false, leaves: nodeId });
  }

  /** Replaces a dead or live node with a new one, in a single change. See `change`. */
  replace(nodeId: string): Promise<ChangedMembers> {
    return this.change({ joins: true, leaves: nodeId });
  }

  /**
   * Resolves when all logs and the register have the requested members. Requesting the change that
   * is in progress waits for it. Removing the node that is joining cancels its change.
   *
   * @throws {ClusterError} `invalid-option`, `not-ready`, `node-failed`. Either nothing changed, or
   *   the change is recorded and can be resumed.
   */
  async change(wanted: WantedChange): Promise<ChangedMembers> {
    if (this.#isStopped) throw new ChangeRejected("the cluster is stopping");
    if (this.#repairs > 0) {
      throw new ChangeRejected("a node is being repaired: change nodes after that");
    }
    const before = this.#run;
    if (before && isSame(before.wanted, wanted)) return before.result;
    const { change: pending } = this.#nodes.folder;
    if (pending && cancels(wanted, pending)) {
      const why = `${pending.joins} was removed before it had joined`;
      before?.abort.abort(new ClusterError("not-ready", why));
    } else if (before || (pending && !isSame(wantedOf(pending), wanted))) {
      const what = pending ? describeChange(pending) : "another change is starting";
      const remedy = remedyFor(pending);
      throw new ChangeRejected(`${what}: wait until that is done${remedy}`);
    }
    return this.#startRun(wanted, before?.result);
  }

  /** Resumes a change that a restart of the cluster interrupted. */
  resume(): void {
    const { change } = this.#nodes.folder;
    if (!change || this.#run) return;
    this.#startRun(wantedOf(change)).catch(() => {}); // `pending` reports the failure
  }

  /**
   * Restores a corrupt node's data from the other nodes. Repairs run one at a time, because each
   * needs the other nodes, and never during a membership change, because they readmit the current
   * voters.
   *
   * @throws {ClusterError} `invalid-option` if there is nothing to repair, `not-ready` if it is not
   *   safe now.
   */
  async repair(nodeId: string): Promise<NodeRepair> {
    if (this.#run) {
      const { pending } = this;
      const what = pending ? describeChange(pending) : "the members are being changed";
      throw new ChangeRejected(`${what}: repair nodes after that`);
    }
    this.#repairs++;
    const dependencies = {
      nodes: this.#nodes,
      transport: this.#transport,
      stores: this.#stores,
    };
    const repair = this.#lastRepair.then(() => repairNode(nodeId, dependencies));
    this.#lastRepair = repair.catch(() => {});
    try {
      return await repair;
    } finally {
      this.#repairs--;
    }
  }

  /** Interrupts a change in progress. The next start resumes it. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    const message = "the cluster is stopping; the change resumes at the next start";
    this.#run?.abort.abort(new ClusterError("not-ready", message));
    await this.#run?.result.catch(() => {});
  }

  #startRun(wanted: WantedChange, before?: Promise<unknown>): Promise<ChangedMembers> {
    const abort = new AbortController();
    const steps: string[] = [];
    const execute = (): Promise<ChangedMembers> => this.#execute(wanted, steps, abort.signal);
    const result = before ? before.then(execute, execute) : execute();
    const run = { wanted, abort, result };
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
      // `not-found` means that the node has never run, so it has no blocks.
      if (cause.code !== "not-found") throw new ClusterError("not-ready", cause.message, { cause });
    }
  }

  async #execute(
    wanted: WantedChange,
    steps: string[],
    signal: AbortSignal,
  ): Promise<ChangedMembers> {
    const nodes = this.#nodes;
    const { change: pending } = nodes.folder;
    const isNew = !pending || !isSame(wantedOf(pending), wanted);
    const change = isNew ? planChange(nodes.folder, wanted, await this.#activeVoters()) : pending;
    if (isNew) await nodes.keep({ change });
    const { joins, leaves } = change;
    if (joins !== undefined) {
      await this.#start(joins, isNew, signal);
      steps.push(`${joins} runs, with its data in ${nodes.directoryOf(joins)}`);
    }
    const nodeIds = membersAfter(nodes.folder.nodeIds, change);
    for (const part of this.#parts) {
      await this.#setVoters(part, nodeIds, steps, signal);
      steps.push(`${nodeIds.join(", ")} vote in ${part}`);
    }
    if (leaves !== undefined) {
      await this.#drain(leaves, signal);
      await nodes.end(leaves);
      steps.push(`${leaves} was removed from the cluster`);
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
      signal.throwIfAborted(); // a later call resumes or cancels the change
      // No log knows the new node yet, so dropping it restores the previous state.
      if (isNew) {
        await nodes.end(id);
        await nodes.keep({ change: undefined, formerIds: [...nodes.folder.formerIds, id] });
      }
      throw error;
    }
  }

  /**
   * Retries until `voters` are the voters of `part`. Only a leader can do it, and there may be
   * none.
   */
  async #setVoters(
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
      if (round === QUIET_ATTEMPTS) steps.push(`${part} cannot change yet (${reasons.join(", ")})`);
      await pause(this.#clock, RETRY_MS, [signal]);
      signal.throwIfAborted();
    }
  }

  /** Returns the nodes that are up and vote in every part. */
  async #activeVoters(): Promise<string[]> {
    const nodes = this.#nodes.processes.filter(({ isUp }) => isUp);
    const voting = await Promise.all(
      nodes.map(async ({ id }) => {
        const standings = this.#parts.map((part) => fetchStanding(this.#transport, id, part));
        const all = await Promise.all(standings).catch(() => []);
        return all.length > 0 && all.every(({ votes }) => votes) ? [id] : [];
      }),
    );
    return voting.flat();
  }
}

function remedyFor(pending: MemberChange | undefined): string {
  return pending?.joins === undefined ? "" : `, or remove ${pending.joins} to cancel it`;
}
