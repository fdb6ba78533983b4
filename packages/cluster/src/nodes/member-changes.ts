import { DfsError, type DistributedFileSystem } from "@quorate/file-system";
import { type Clock, pause, systemClock } from "@quorate/runtime";
import { messageOf } from "@quorate/runtime/options/internal";
import type { Transport } from "@quorate/transport";
import { ChangeRejected, ClusterError, validate } from "../cluster-error.ts";
import { abortUnless } from "./abort-unless.ts";
import type { ClusterDirectory, MemberChange } from "./cluster-directory.ts";
import type { NodeProcesses } from "./node-processes.ts";
import { requestMembers, fetchStanding, requestRemoval, type Standing } from "./node-votes.ts";
import { QUEUE } from "./part-list.ts";
import {
  CHANGE_RULES,
  cancels,
  describeChange,
  isSame,
  membersAfter,
  type Operation,
  planChange,
  toleratedLosses,
  type WantedChange,
  wantedOf,
} from "./plan-change.ts";
import { type NodeRepair, Repair, type RepairedNodes } from "./repair-node.ts";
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

/** `directory` is the membership record, `keep` persists changes to it, `end` stops a node. */
type ChangingNodes = Pick<NodeProcesses, "directory" | "end"> &
  RepairedNodes & {
    keep(changed: Partial<ClusterDirectory>, newNode?: WantedChange["newNode"]): Promise<void>;
    /** `signal` aborts when the change is cancelled. */
    start(id: string, signal: AbortSignal): Promise<void>;
  };

/** The dependencies of `MemberChanges`. */
export interface MemberDependencies {
  readonly nodes: ChangingNodes;
  readonly transport: Transport;
  /** A client of each shard's store, by its name. It may grow between membership changes. */
  readonly stores: ReadonlyMap<string, unknown>;
  /** The file system, if any. A node's blocks are moved to other nodes before it leaves. */
  readonly files?: Pick<DistributedFileSystem, "drain"> | undefined;
  /** Adds the logs that the nodes run to `stores`. Resolves with false if they are unknown. */
  readonly findParts?: () => Promise<boolean>;
  /** Whether `findParts` left out a queue that cannot elect a leader. */
  readonly isQueueLost?: () => boolean;
  readonly clock?: Clock;
}

interface Run {
  readonly wanted: Operation;
  /** The new node's name, if it was known at the start. The run can outlive its record. */
  readonly joining: string | undefined;
  readonly abort: AbortController;
  readonly result: Promise<ChangedMembers | NodeRepair>;
}

/** Starts the message of every operation that `stop` interrupts or prevents. */
const STOPPING = "the cluster is stopping";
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
  readonly #findParts: MemberDependencies["findParts"];
  readonly #isQueueLost: MemberDependencies["isQueueLost"];
  readonly #clock: Clock;
  #run: Run | undefined;
  #steps: readonly string[] = [];
  #failure: string | undefined;
  #isStopped = false;

  constructor({
    nodes,
    transport,
    stores,
    files,
    findParts,
    isQueueLost,
    clock = systemClock,
  }: MemberDependencies) {
    this.#nodes = nodes;
    this.#transport = transport;
    this.#stores = stores;
    this.#files = files;
    this.#findParts = findParts;
    this.#isQueueLost = isQueueLost;
    this.#clock = clock;
  }

  /** The names of all logs and of the configuration register. */
  get #parts(): readonly string[] {
    return [...this.#stores.keys(), CONFIG];
  }

  /** The change that is in progress, or that failed and can be requested again. */
  get pending(): PendingChange | undefined {
    const { change } = this.#nodes.directory;
    const failure = this.#failure;
    if (!change) return undefined;
    const seen = { ...change, what: describeChange(change), steps: this.#steps };
    return failure === undefined ? seen : { ...seen, failure };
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
   * is in progress waits for it. Removing the node that is joining cancels its change, and
   * removing or replacing the node that is being repaired cancels its repair.
   *
   * @throws {ClusterError} `invalid-option`, `not-ready`, `node-failed`. Either nothing changed, or
   *   the change is recorded and can be resumed.
   */
  async change(wanted: WantedChange): Promise<ChangedMembers> {
    validate.options("change", wanted, CHANGE_RULES);
    if (this.#isStopped) throw new ChangeRejected(STOPPING);
    const before = this.#run;
    const { change: pending } = this.#nodes.directory;
    const joining = before?.joining ?? pending?.joins;
    if (joining && wanted.newNode && wanted.newNode.id !== joining) throw conflictWith(pending);
    if (before && isSame(before.wanted, wanted)) return before.result as Promise<ChangedMembers>;
    // An automatic repair may have started without being recorded yet.
    const repairs = before?.wanted.repairs;
    const current = pending ?? (repairs === undefined ? undefined : { repairs });
    if (current && cancels(wanted, current)) {
      const why = `${wanted.leaves} was removed before it had joined`;
      before?.abort.abort(new ClusterError("not-ready", why));
    } else if (before || (pending && !isSame(wantedOf(pending), wanted))) {
      throw conflictWith(pending);
    }
    return this.#startChange(wanted, before?.result);
  }

  /** Resumes a change or repair that a restart of the cluster interrupted. */
  resume(): void {
    const { change } = this.#nodes.directory;
    if (!change || this.#run || this.#isStopped) return;
    const { repairs } = change;
    const run =
      repairs === undefined ? this.#startChange(wantedOf(change)) : this.#startRepair(repairs);
    run.catch(() => {}); // `pending` reports the failure
  }

  /**
   * Restores a corrupt node's data from the other nodes, and resolves when it votes again. A repair
   * is a membership change, so it is recorded, resumes after a crash and excludes other changes.
   *
   * @throws {ClusterError} `invalid-option` if there is nothing to repair, `not-ready` if it is not
   *   possible now, `node-failed`.
   */
  async repair(nodeId: string): Promise<NodeRepair> {
    // The gateway that began the recorded change may be gone.
    this.resume();
    for (let run = this.#run; run; run = this.#run) {
      const { repairs } = run.wanted;
      if (repairs === nodeId) return run.result as Promise<NodeRepair>;
      if (repairs === undefined) {
        const what = this.pending?.what ?? "the members are being changed";
        throw new ChangeRejected(`${what}: repair nodes after that`);
      }
      await run.result.catch(() => {}); // its own caller receives the failure
    }
    if (this.#isStopped) throw new ChangeRejected(STOPPING);
    return this.#startRepair(nodeId);
  }

  /** Whether `stop` was called. */
  get isStopped(): boolean {
    return this.#isStopped;
  }

  /** Interrupts a change in progress. The next start resumes it. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    const message = `${STOPPING}; the change resumes at the next start`;
    this.#run?.abort.abort(new ClusterError("not-ready", message));
    await this.#run?.result.catch(() => {});
  }

  #startChange(wanted: WantedChange, before?: Promise<unknown>): Promise<ChangedMembers> {
    return this.#startRun(wanted, (steps, signal) => this.#execute(wanted, steps, signal), before);
  }

  #startRepair(nodeId: string): Promise<NodeRepair> {
    const parts = {
      nodes: this.#nodes,
      transport: this.#transport,
      clock: this.#clock,
      stores: this.#stores,
    };
    return this.#startRun({ joins: false, repairs: nodeId }, async (steps, signal) => {
      await this.#untilPartsKnown(signal);
      return new Repair(nodeId, { ...parts, steps, signal }).run();
    });
  }

  /** While no node responds, a recorded change waits. A new one is rejected by its own checks. */
  async #untilPartsKnown(signal: AbortSignal): Promise<void> {
    while ((await this.#findParts?.()) === false && this.#nodes.directory.change) {
      await pause(this.#clock, RETRY_MS, [signal]);
      signal.throwIfAborted();
    }
  }

  #startRun<T extends ChangedMembers | NodeRepair>(
    wanted: Operation,
    work: (steps: string[], signal: AbortSignal) => Promise<T>,
    before?: Promise<unknown>,
  ): Promise<T> {
    const abort = new AbortController();
    const steps: string[] = [];
    const execute = (): Promise<T> => work(steps, abort.signal);
    const result = before ? before.then(execute, execute) : execute();
    const joining = wanted.newNode?.id ?? this.#nodes.directory.change?.joins;
    const run = { wanted, joining, abort, result };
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
    const { change: pending } = nodes.directory;
    const isNew = !pending || !isSame(wantedOf(pending), wanted);
    const change = isNew ? await this.#record(wanted) : pending;
    const { joins, leaves } = change;
    const nodeIds = membersAfter(nodes.directory.nodeIds, change);
    // Another gateway can finish or cancel the change, and then begin the next one.
    const isRecorded = (): boolean => isEqual(nodes.directory.change, change);
    await abortUnless(isRecorded, this.#clock, signal, async (own) => {
      if (joins !== undefined) {
        await this.#start(change, isNew, own);
        steps.push(`${joins} runs, with its data in ${nodes.directoryOf(joins)}`);
      }
      await this.#untilPartsKnown(own);
      if (this.#isQueueLost?.()) steps.push("the queue was left out, because it has no majority");
      for (const part of this.#parts) {
        await this.#setVoters(part, nodeIds, change, steps, own);
        steps.push(`${nodeIds.join(", ")} vote in ${part}`);
      }
      if (leaves !== undefined) {
        await this.#drain(leaves, own);
        await nodes.end(leaves);
        steps.push(`${leaves} was removed from the cluster`);
      }
      this.#requireRecorded(change);
      const formerIds = [...nodes.directory.formerIds, leaves ?? []].flat();
      await nodes.keep({ nodeIds, formerIds, change: undefined });
    }).catch((error: unknown) => {
      const isFinished = !isRecorded() && nodes.directory.nodeIds.join() === nodeIds.join();
      if (!isFinished) throw error;
    });
    return {
      ...change,
      nodeIds,
      tolerates: toleratedLosses(nodeIds.length),
      ...(leaves !== undefined && { leftBehind: nodes.directoryOf(leaves) }),
      steps,
    };
  }

  async #record(wanted: WantedChange): Promise<MemberChange> {
    const nodes = this.#nodes;
    await this.#findParts?.();
    const voting = await this.#activeVoters();
    const { change: pending } = nodes.directory;
    // Another gateway may have recorded a change in the meantime.
    if (pending && !cancels(wanted, pending)) throw conflictWith(pending);
    const change = planChange(nodes.directory, wanted, voting);
    await nodes.keep({ change }, wanted.newNode);
    return change;
  }

  #requireRecorded(change: MemberChange): void {
    if (isEqual(this.#nodes.directory.change, change)) return;
    throw new ClusterError("not-ready", "another gateway has ended the change");
  }

  async #start(change: MemberChange, isNew: boolean, signal: AbortSignal): Promise<void> {
    const nodes = this.#nodes;
    const id = change.joins!;
    try {
      await nodes.start(id, signal);
    } catch (error) {
      signal.throwIfAborted(); // a later call resumes or cancels the change
      // No log knows the new node yet, so dropping it restores the previous state.
      if (isNew) {
        await nodes.end(id);
        this.#requireRecorded(change);
        await nodes.keep({ change: undefined, formerIds: [...nodes.directory.formerIds, id] });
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
    change: MemberChange,
    steps: string[],
    signal: AbortSignal,
  ): Promise<void> {
    for (let round = 1; ; round++) {
      const reasons: string[] = [];
      for (const { id } of this.#nodes.processes.filter(({ isUp }) => isUp)) {
        signal.throwIfAborted();
        // An outdated list of voters would undo a later change.
        const failure = await this.#nodes.refresh?.().catch(messageOf);
        this.#requireRecorded(change);
        if (failure !== undefined) {
          reasons.push(failure);
          break;
        }
        const admission = await (part !== CONFIG && this.#mayAwaitDeadNode(change)
          ? requestRemoval(this.#transport, id, part, change.leaves!, signal)
          : requestMembers(this.#transport, id, part, voters, signal));
        if (admission.votes) return;
        reasons.push(`${id}: ${admission.reason}`);
      }
      if (round === QUIET_ATTEMPTS) steps.push(`${part} cannot change yet (${reasons.join(", ")})`);
      await pause(this.#clock, RETRY_MS, [signal]);
      signal.throwIfAborted();
    }
  }

  /**
   * Whether a change cancels a join while a member is down. A repair or the cancelled replacement
   * may have taken that member's vote, and a list of voters would wait for it to catch up.
   */
  #mayAwaitDeadNode({ leaves }: MemberChange): boolean {
    const { directory, processes } = this.#nodes;
    if (leaves === undefined || directory.nodeIds.includes(leaves)) return false;
    return processes.some(({ id, isUp }) => !isUp && directory.nodeIds.includes(id));
  }

  /**
   * Returns the nodes that are up and vote in every part. A node that joined through a gateway that
   * did not know of the queue has no vote there. It counts anyway if the queue has a leader,
   * because the next change gives it that vote.
   */
  async #activeVoters(): Promise<string[]> {
    const nodes = this.#nodes.processes.filter(({ isUp }) => isUp);
    const parts = this.#parts;
    const queueAt = parts.indexOf(QUEUE);
    const reports = await Promise.all(
      nodes.map(async ({ id }) => {
        const standings = parts.map((part) => fetchStanding(this.#transport, id, part));
        return { id, all: await Promise.all(standings).catch(() => []) };
      }),
    );
    const isQueueLed = reports.some(({ id, all }) => all[queueAt]?.leader === id);
    // A node that does not run the queue reports no voters.
    const counts = ({ votes, voters }: Standing, at: number): boolean =>
      votes || (at === queueAt && isQueueLed && voters !== undefined);
    return reports.filter(({ all }) => all.length > 0 && all.every(counts)).map(({ id }) => id);
  }
}

function isEqual(recorded: MemberChange | undefined, { joins, leaves }: MemberChange): boolean {
  return recorded !== undefined && recorded.joins === joins && recorded.leaves === leaves;
}

function conflictWith(pending: MemberChange | undefined): ChangeRejected {
  const what = pending ? describeChange(pending) : "another change is starting";
  return new ChangeRejected(`${what}: wait until that is done${remedyFor(pending)}`);
}

function remedyFor(pending: MemberChange | undefined): string {
  if (pending?.repairs !== undefined) return `, or replace ${pending.repairs}`;
  return pending?.joins === undefined ? "" : `, or remove ${pending.joins} to cancel it`;
}
