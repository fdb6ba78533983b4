import type { Verdict } from "../src/core/coordinator.ts";

/** The states of a resource manager in Gray and Lamport's specification of transaction commit. */
type State = "working" | "prepared" | "committed" | "aborted";

/** An action of their specification of two-phase commit, and the branch that takes it. */
export type CommitStep = readonly [action: string, branch?: string];

interface Transaction {
  readonly branches: Map<string, State>;
  readonly steps: CommitStep[];
  isDecided: boolean;
}

/**
 * Checks that each state change of a branch is a step of transaction commit (Gray and Lamport,
 * "Consensus on transaction commit", 2006, section 2).
 */
export class CommitSpec {
  /** Reports a violation. */
  readonly fail: (reason: string) => void;
  readonly #transactions = new Map<string, Transaction>();

  constructor(fail: (reason: string) => void) {
    this.fail = fail;
  }

  /** The steps of each transaction, as actions of two-phase commit (section 3). */
  get traces(): readonly (readonly CommitStep[])[] {
    return [...this.#transactions.values()].map(({ steps }) => steps);
  }

  working(branch: string): void {
    const name = transactionOf(branch);
    const transaction = this.#transactions.get(name) ?? {
      branches: new Map<string, State>(),
      steps: [],
      isDecided: false,
    };
    this.#transactions.set(name, transaction);
    if (transaction.branches.has(branch)) this.fail(`the branch name ${branch} was used twice`);
    transaction.branches.set(branch, "working");
  }

  prepared(branch: string): void {
    this.#step(branch, "prepared", (from) => from === "working");
  }

  /** A branch that commits with the decision takes two steps atomically: prepare and commit. */
  committed(branch: string): void {
    const canCommit = (state: State): boolean => state === "prepared" || state === "committed";
    this.#step(
      branch,
      "committed",
      (from, others) => from !== "aborted" && others.every(canCommit),
    );
  }

  aborted(branch: string): void {
    this.#step(branch, "aborted", (from, others) => ![from, ...others].includes("committed"));
  }

  /** Records a decision. If none is observed, the first branch that finishes implies it. */
  decided(name: string, verdict: Verdict): void {
    const transaction = this.#transactions.get(name);
    if (!transaction || transaction.isDecided) return;
    transaction.isDecided = true;
    const { branches, steps } = transaction;
    if (verdict === "abort") return void steps.push(["TMAbort"]);
    for (const branch of branches.keys()) steps.push(["TMRcvPrepared", branch]);
    steps.push(["TMCommit"]);
  }

  #step(
    branch: string,
    to: State,
    isAllowed: (from: State, others: readonly State[]) => boolean,
  ): void {
    const { branches, steps } = this.#transactions.get(transactionOf(branch))!;
    const from = branches.get(branch)!;
    if (from === to) return;
    const others = [...branches].filter(([name]) => name !== branch).map(([, state]) => state);
    branches.set(branch, to);
    if (to !== "aborted" && from === "working") steps.push(["RMPrepare", branch]);
    if (to === "aborted" && from === "working") steps.push(["RMChooseToAbort", branch]);
    else if (to !== "prepared") {
      this.decided(transactionOf(branch), to === "committed" ? "commit" : "abort");
      steps.push([to === "committed" ? "RMRcvCommitMsg" : "RMRcvAbortMsg", branch]);
    }
    if (isAllowed(from, others)) return;
    this.fail(`${branch} went from ${from} to ${to} while the others were ${others.join(" and ")}`);
  }
}

/** Removes the participant's name from the end of a branch's name. */
function transactionOf(branch: string): string {
  return branch.slice(0, branch.lastIndexOf("/"));
}
