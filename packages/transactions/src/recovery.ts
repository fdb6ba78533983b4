import { type Clock, pause } from "@quorate/runtime";
import { sharedSignal } from "@quorate/runtime/internal";
import { messageOf } from "@quorate/runtime/options/internal";
import { type BranchName, parseBranchName, verdictOf } from "./branch-name.ts";
import type { Verdict } from "./core/coordinator.ts";
import type { Deadline } from "./deadline.ts";
import type { Decisions } from "./decisions.ts";
import { isCall, type Participants, type PreparedBranch } from "./participant.ts";
import { TransactionsError } from "./transactions-error.ts";

/** A branch that is prepared, and neither committed nor rolled back yet. */
export interface InDoubtBranch {
  /** The transaction's ID. */
  readonly id: string;
  readonly participant: string;
  /** The branch's name on the participant's server. */
  readonly branch: string;
  /** Time since it was prepared. It has held its locks for this long. */
  readonly ageMs: number;
  /** Absent until a decision is stored. */
  readonly verdict?: Verdict;
  /** Describes in one sentence what the branch is waiting for. */
  explain(): string;
}

export interface RecoveryOptions {
  readonly prefix: string;
  readonly participants: Participants;
  readonly decisions: Decisions;
  readonly overdueMs: number;
  readonly resolveEveryMs: number;
  readonly deadline: Deadline;
  readonly report: (error: unknown) => void;
  readonly clock: Clock;
}

/**
 * A prepared branch. `participant` comes from its name, and `listedBy` is the participant whose
 * server reported it. They differ only if `participant` is no longer configured.
 */
export interface Listed extends PreparedBranch, BranchName {
  readonly listedBy: string;
}

/** Branches of one participant that are resolved concurrently. */
const CONCURRENCY = 8;
/** A `finish` that is still in flight is repeated after this time. Each may hold a connection. */
const REPEAT_MS = 60_000;

/** Finishes the branches that any coordinator with the same name has left in doubt. */
export class Recovery {
  readonly #options: RecoveryOptions;
  /** The start times of the `finish` calls in flight, by branch name. */
  readonly #finishing = new Map<string, number>();
  /** The age of each participant's oldest branch, when its branches were last listed. */
  readonly #oldestMs = new Map<string, number>();

  constructor(options: RecoveryOptions) {
    this.#options = options;
  }

  get oldestPreparedMs(): number {
    return Math.max(0, ...this.#oldestMs.values());
  }

  /** Runs until `signal` aborts. Each participant has its own loop, so none delays another. */
  async run(signal: AbortSignal): Promise<void> {
    const loops = Object.keys(this.#options.participants).map(async (participant) => {
      // Node.js warns when one signal has more than ten listeners.
      const own = sharedSignal(signal);
      while (!signal.aborted) {
        await pause(this.#options.clock, await this.#poll(participant, signal), [own]);
      }
    });
    await Promise.all(loops);
  }

  /** Lists the branches of all participants, oldest first. Throws if one cannot be reached. */
  async branches(): Promise<readonly Listed[]> {
    const lists = Object.keys(this.#options.participants).map((participant) =>
      this.#branchesOf(participant).catch((cause: unknown) => {
        const message = `cannot list the branches of ${participant}: ${messageOf(cause)}`;
        throw new TransactionsError("unavailable", message, { cause });
      }),
    );
    const all = (await Promise.all(lists)).flat();
    const distinct = new Map(all.map((branch) => [branch.name, branch]));
    return [...distinct.values()].toSorted((one, other) => other.ageMs - one.ageMs);
  }

  /** Same as `branches`, with their decisions. */
  async inDoubt(): Promise<readonly InDoubtBranch[]> {
    const described = (await this.branches()).map(async (listed) => {
      const { id, listedBy: participant, name: branch, ageMs } = listed;
      const verdict = await this.#findVerdict(listed);
      const explain = (): string => this.#explain(listed, verdict);
      return { id, participant, branch, ageMs, ...(verdict && { verdict }), explain };
    });
    return Promise.all(described);
  }

  /** Returns the time until the next poll, which is sooner if a branch becomes overdue. */
  async #poll(participant: string, signal: AbortSignal): Promise<number> {
    const { overdueMs, resolveEveryMs, report } = this.#options;
    let nextMs = resolveEveryMs;
    const found = await this.#branchesOf(participant).catch((error: unknown) => {
      report(error);
      return [];
    });
    // Actions come last: they hold no locks, and may be waiting for those of other branches.
    const queue = found
      .toSorted((a, b) => Number(isCall(a.name)) - Number(isCall(b.name)))
      .values();
    const resolveQueue = async (): Promise<void> => {
      for (const branch of queue) {
        if (signal.aborted) return;
        const isWaiting = await this.#resolve(branch).catch(report);
        if (isWaiting) nextMs = Math.min(nextMs, overdueMs - branch.ageMs);
      }
    };
    await Promise.all(Array.from({ length: Math.min(CONCURRENCY, found.length) }, resolveQueue));
    return nextMs;
  }

  /** Returns true if the branch is left alone for now, since its coordinator may be working. */
  async #resolve(branch: Listed): Promise<boolean> {
    const { decisions, overdueMs } = this.#options;
    const { attempt, ageMs } = branch;
    const verdict = await this.#findVerdict(branch);
    if (branch.participant !== branch.listedBy) {
      // A participant of another kind can see the branch, but would finish it wrongly.
      if (ageMs < 2 * overdueMs) return false;
      throw new TransactionsError("unsuitable", this.#explain(branch, verdict));
    }
    if (verdict === undefined && ageMs < overdueMs) return true;
    // The first stored decision wins, so `decide` returns a commit if the coordinator was faster.
    const settled = verdict ?? verdictOf(attempt, await decisions.decide([attempt], "abort"));
    await this.#finish(branch, settled);
    return false;
  }

  async #finish({ name, participant }: Listed, as: Verdict): Promise<void> {
    const { participants, deadline, clock } = this.#options;
    const startMs = clock.now();
    if (startMs - (this.#finishing.get(name) ?? -Infinity) < REPEAT_MS) return;
    this.#finishing.set(name, startMs);
    await deadline(participant, async () => {
      try {
        await participants[participant]!.finish(name, as, true);
      } finally {
        if (this.#finishing.get(name) === startMs) this.#finishing.delete(name);
      }
    });
  }

  /** Leaves out the branches of other participants that share the database. */
  async #branchesOf(listedBy: string): Promise<readonly Listed[]> {
    const { prefix, participants, deadline } = this.#options;
    const found = await deadline(listedBy, () => participants[listedBy]!.inDoubt(prefix));
    const oldestMs = found.reduce((oldest, { ageMs }) => Math.max(oldest, ageMs), 0);
    this.#oldestMs.set(listedBy, oldestMs);
    return found
      .map(({ name, ageMs }) => ({ name, ageMs, listedBy, ...parseBranchName(prefix, name) }))
      .filter(
        ({ participant }) => participant === listedBy || !Object.hasOwn(participants, participant),
      );
  }

  async #findVerdict({ id, attempt }: Listed): Promise<Verdict | undefined> {
    const decision = await this.#options.decisions.find([attempt, id]);
    return decision === undefined ? undefined : verdictOf(attempt, decision);
  }

  #explain({ id, participant, listedBy, ageMs }: Listed, verdict: Verdict | undefined): string {
    const seconds = (ms: number): string => `${Math.round(ms / 1_000)} s`;
    const prepared = `${participant} prepared ${id} ${seconds(ageMs)} ago`;
    if (participant !== listedBy) {
      const remedy = `add a participant named ${participant} again to finish it`;
      return `${prepared} in the database of ${listedBy}, but is not configured; ${remedy}`;
    }
    if (verdict) return `${prepared}; the decision is ${verdict}, and recovery is applying it`;
    const { overdueMs } = this.#options;
    return `${prepared}; without a decision it is rolled back after ${seconds(overdueMs)}`;
  }
}
