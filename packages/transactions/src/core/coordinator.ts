/** How a transaction ends. All of its branches get the same verdict. */
export type Verdict = "commit" | "abort";

/** The next I/O for the driver of a `Coordinator`. */
export type Step =
  /** Prepare the branch, then call `voted`. */
  | { readonly do: "prepare"; readonly branch: string }
  /** Propose the verdict to the decision store, then call `decided` with the stored one. */
  | { readonly do: "decide"; readonly as: Verdict }
  /** Commit or roll back the branch, then call `finished`. */
  | { readonly do: "finish"; readonly branch: string; readonly as: Verdict };

/**
 * The coordinator of two-phase commit (Gray, 1978), as a state machine without I/O.
 *
 * The decision is a record whose first writer wins. Any process can therefore abort an overdue
 * transaction, and a slow coordinator obeys what it then finds. Aborts are presumed: nothing is
 * written unless a commit has been proposed.
 */
export class Coordinator {
  readonly #branches: ReadonlySet<string>;
  readonly #awaitingVote = new Set<string>();
  readonly #unfinished: Set<string>;
  readonly #last: string | undefined;
  #isProposed = false;
  #verdict: Verdict | undefined;

  /** @param last A branch that commits atomically with the decision, and so is not prepared. */
  constructor(branches: readonly string[], last?: string) {
    this.#branches = new Set(branches);
    this.#unfinished = new Set(branches);
    this.#last = last;
  }

  /** `undefined` while the transaction can still end either way. */
  get verdict(): Verdict | undefined {
    return this.#verdict;
  }

  /** Whether every branch has finished. */
  get isOver(): boolean {
    return this.#verdict !== undefined && this.#unfinished.size === 0;
  }

  /** Starts the first phase, once the work of all branches is done. */
  commit(): readonly Step[] {
    for (const branch of this.#branches) if (branch !== this.#last) this.#awaitingVote.add(branch);
    if (this.#awaitingVote.size === 0) return this.#propose("commit");
    return [...this.#awaitingVote].map((branch) => ({ do: "prepare", branch }));
  }

  /**
   * Records a branch's vote. A missing response counts as no. The branch may be prepared, so it is
   * rolled back too.
   */
  voted(branch: string, canCommit: boolean): readonly Step[] {
    if (!this.#awaitingVote.delete(branch) || this.#verdict) return [];
    if (!canCommit) return this.abort();
    return this.#awaitingVote.size === 0 ? this.#propose("commit") : [];
  }

  /** Aborts if that is still possible. After a proposed commit, only the stored decision counts. */
  abort(): readonly Step[] {
    if (this.#verdict) return [];
    return this.#isProposed ? this.#propose("abort") : this.#settle("abort");
  }

  /** Reports the stored decision, which another process may have written. */
  decided(as: Verdict): readonly Step[] {
    if (this.#verdict) return [];
    // The `decide` step has committed or rolled back this branch.
    if (this.#last !== undefined) this.#unfinished.delete(this.#last);
    return this.#settle(as);
  }

  finished(branch: string): void {
    this.#unfinished.delete(branch);
  }

  #propose(as: Verdict): readonly Step[] {
    this.#isProposed = true;
    return [{ do: "decide", as }];
  }

  #settle(as: Verdict): readonly Step[] {
    this.#verdict = as;
    return [...this.#unfinished].map((branch) => ({ do: "finish", branch, as }));
  }
}
