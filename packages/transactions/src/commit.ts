/** Drives a `Coordinator`: prepares the branches, writes the decision and finishes them. */
import { type Clock, pause } from "@quorate/runtime";
import { messageOf } from "@quorate/runtime/options/internal";
import { commitOf, verdictOf } from "./branch-name.ts";
import { CallBranch } from "./calls.ts";
import { Coordinator, type Step, type Verdict } from "./core/coordinator.ts";
import type { Deadline } from "./deadline.ts";
import type { Decisions } from "./decisions.ts";
import type { Branch, Participant } from "./participant.ts";

/**
 * How a transaction ended, as far as this process knows. `repeated` means that another attempt with
 * the same ID has committed, so this one was aborted.
 */
export type Ending =
  | { readonly kind: "committed" }
  | { readonly kind: "repeated" }
  | { readonly kind: "rejected" | "unknown"; readonly reason: string; readonly cause?: unknown };

export interface BegunBranch {
  readonly name: string;
  readonly participantName: string;
  readonly participant: Participant;
  readonly branch: Branch;
}

export interface CommitOptions {
  readonly id: string;
  /** Unique among all attempts to commit a transaction with this ID. */
  readonly attempt: string;
  readonly decisions: Decisions;
  readonly deadline: Deadline;
  /** Called when a branch cannot be finished. */
  readonly report: (error: unknown) => void;
  /** How long to retry reading the decision after its write has failed. */
  readonly settleMs: number;
  /** Monotonic time after which no commit is proposed, because an abort may have been pruned. */
  readonly expiresMs: number;
  readonly clock: Clock;
}

const RETRY_MS = 100;

export class Commit {
  readonly #branches: ReadonlyMap<string, BegunBranch>;
  readonly #last: BegunBranch | undefined;
  readonly #veto: () => Error | undefined;
  readonly #options: CommitOptions;
  readonly #coordinator: Coordinator;
  /** By branch name. Each resolves when `prepare` has settled or passed its deadline. */
  readonly #votes = new Map<string, Promise<boolean>>();
  /** Branches whose `prepare` has not settled. */
  readonly #preparing = new Set<string>();
  #firstFailure: { readonly cause: unknown } | undefined;
  #isRepeated = false;

  /**
   * @param last The branch that commits together with the decision.
   * @param veto Called just before the decision is written. An error that it returns aborts.
   */
  constructor(
    branches: readonly BegunBranch[],
    last: BegunBranch | undefined,
    veto: () => Error | undefined,
    options: CommitOptions,
  ) {
    this.#branches = new Map(branches.map((each) => [each.name, each]));
    this.#last = last;
    this.#veto = veto;
    this.#options = options;
    this.#coordinator = new Coordinator([...this.#branches.keys()], last?.name);
  }

  /** Never rejects: every failure is in the result. */
  async run(): Promise<Ending> {
    await this.#executeAll(this.#coordinator.commit());
    const { verdict } = this.#coordinator;
    if (this.#isRepeated) return { kind: "repeated" };
    if (verdict === "commit") return { kind: "committed" };
    if (!this.#firstFailure) {
      const reason = "aborted by outcome(), or by recovery because it was overdue (see overdueMs)";
      return { kind: "rejected", reason };
    }
    const { cause } = this.#firstFailure;
    return verdict === undefined
      ? { kind: "unknown", reason: `the decision cannot be read: ${messageOf(cause)}`, cause }
      : { kind: "rejected", reason: `rolled back: ${messageOf(cause)}`, cause };
  }

  async #executeAll(steps: readonly Step[]): Promise<void> {
    await Promise.all(steps.map(async (step) => this.#executeAll(await this.#execute(step))));
  }

  async #execute(step: Step): Promise<readonly Step[]> {
    switch (step.do) {
      case "prepare": {
        const vote = this.#prepare(this.#branches.get(step.branch)!);
        this.#votes.set(step.branch, vote);
        return this.#coordinator.voted(step.branch, await vote);
      }
      case "decide": {
        const verdict = await this.#decide(step.as);
        return verdict ? this.#coordinator.decided(verdict) : [];
      }
      case "finish":
        await this.#finish(this.#branches.get(step.branch)!, step.as);
        this.#coordinator.finished(step.branch);
        return [];
    }
  }

  async #prepare({ name, participantName, branch }: BegunBranch): Promise<boolean> {
    this.#preparing.add(name);
    try {
      await this.#options.deadline(participantName, async () => {
        try {
          await branch.prepare();
        } finally {
          this.#preparing.delete(name);
        }
      });
      return true;
    } catch (cause) {
      this.#firstFailure ??= { cause };
      return false;
    }
  }

  /** Returns `undefined` if the stored decision cannot be read in time. */
  async #decide(as: Verdict): Promise<Verdict | undefined> {
    const { id, attempt, decisions, clock, settleMs, expiresMs } = this.#options;
    const last = this.#last?.branch;
    const vetoed = this.#veto();
    if (vetoed) {
      this.#firstFailure ??= { cause: vetoed };
      void last?.rollback(true).catch(() => {});
      return "abort";
    }
    if (as === "commit" && clock.now() < expiresMs) {
      // A caller's ID is a second key, so that at most one attempt with that ID can commit.
      const keys = attempt === id ? [id] : [attempt, id];
      const decide = (last && decisions.commitWith(last)) ?? decisions.decide.bind(decisions);
      try {
        return this.#obey(await decide(keys, commitOf(attempt)));
      } catch (cause) {
        this.#firstFailure ??= { cause };
      }
    }
    void last?.rollback(true).catch(() => {});
    // The commit may be stored already, or arrive later. Only a write to the same key settles it.
    for (const untilMs = clock.now() + settleMs; ;) {
      try {
        return this.#obey(await decisions.decide([attempt], "abort"));
      } catch (cause) {
        this.#firstFailure ??= { cause };
      }
      if (clock.now() >= untilMs) return undefined;
      await pause(clock, RETRY_MS);
    }
  }

  #obey(decision: string): Verdict {
    const verdict = verdictOf(this.#options.attempt, decision);
    this.#isRepeated = verdict === "abort" && decision !== "abort";
    return verdict;
  }

  /** Tried once. A branch that cannot be reached stays in doubt until recovery finishes it. */
  async #finish(begun: BegunBranch, as: Verdict): Promise<void> {
    const { name, participantName, participant, branch } = begun;
    // A rollback must not overtake the `prepare` that is in flight on the same connection.
    if (as === "abort") await this.#votes.get(name);
    // The rollback of an action is its cancel, which `finish` performs too.
    const needsRollback = as === "abort" && !(branch instanceof CallBranch);
    await this.#options
      .deadline(participantName, async () => {
        if (needsRollback) await branch.rollback(this.#preparing.has(name));
        await participant.finish(name, as, true);
      })
      .catch(this.#options.report);
  }
}
