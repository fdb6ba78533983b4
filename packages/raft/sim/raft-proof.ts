import type { Proof } from "@quorate/test-kit/explorer";
import type { LogPosition } from "../src/index.ts";
import type { Members } from "@quorate/replication/internal";

/** Something that a node has done. `members` is the configuration in its log. */
export type RaftFact = { readonly by: string } & (
  | {
      /** The term and vote are on its disk, where its log ended at `last`. */
      readonly kind: "hard-state";
      readonly term: number;
      readonly votedFor: string | undefined;
      readonly last: LogPosition;
    }
  | {
      readonly kind: "elected";
      readonly term: number;
      readonly last: LogPosition;
      readonly members: Members;
    }
  | {
      /** It has put an entry into its log in memory. */
      readonly kind: "appended";
      readonly at: LogPosition;
      readonly previousTerm: number;
      readonly bytes: string;
    }
  | {
      /** Its log on disk ends at `last`, and the term on its disk is that of this entry. */
      readonly kind: "stored";
      readonly last: LogPosition;
    }
  | {
      /** Its commit index has reached `at`. `members` is set if it is the leader. */
      readonly kind: "committed";
      readonly at: LogPosition;
      readonly members: Members | undefined;
    }
);

type FactOf<Kind> = Extract<RaftFact, { kind: Kind }>;

/**
 * Checks the lemmas of the Raft proof (Ongaro's dissertation, appendix B). They fail long before
 * two nodes apply different entries. `DESIGN.md` names them.
 *
 * Quorums and the order of logs are computed here again, so that a bug in the core cannot also
 * hide itself.
 */
export class RaftProof implements Proof<RaftFact> {
  /** The term on each node's disk. */
  readonly #terms = new Map<string, number>();
  /** The votes of each term, by voter. */
  readonly #votes = new Map<number, Map<string, FactOf<"hard-state">>>();
  readonly #elections = new Map<number, FactOf<"elected">>();
  /** Every entry that was ever appended, by index and term. Together they form a tree. */
  readonly #entries = new Map<string, FactOf<"appended">>();
  /** For each term, the last entry of that term that each node has stored during it. */
  readonly #stored = new Map<number, Map<string, number>>();
  /** The term of each committed entry, by index. */
  readonly #committed: number[] = [0];
  /** The last entry that the leader of each term has committed. */
  readonly #commits = new Map<number, LogPosition>();

  add(fact: RaftFact): void {
    switch (fact.kind) {
      case "hard-state":
        return this.#hardState(fact);
      case "elected":
        return this.#elected(fact);
      case "appended":
        return this.#appended(fact);
      case "stored":
        return void mapAt(this.#stored, fact.last.term).set(fact.by, fact.last.index);
      case "committed":
        return this.#commit(fact);
    }
  }

  #hardState(fact: FactOf<"hard-state">): void {
    const { by, term, votedFor } = fact;
    if (term < (this.#terms.get(by) ?? 0)) throw new Error(`${by} went back to term ${term}`);
    this.#terms.set(by, term);
    const votes = mapAt(this.#votes, term);
    const earlier = votes.get(by);
    if (earlier && earlier.votedFor !== votedFor) {
      throw new Error(`${by} changed its vote in term ${term}`);
    }
    if (!earlier && votedFor !== undefined) votes.set(by, fact);
  }

  #elected(fact: FactOf<"elected">): void {
    const { by, term, last, members } = fact;
    const other = this.#elections.get(term);
    if (other) throw new Error(`${other.by} and ${by} were both elected in term ${term}`);
    const votes = mapAt(this.#votes, term);
    const hasVoted = (voter: string): boolean => {
      const vote = votes.get(voter);
      if (vote?.votedFor !== by) return false;
      return (vote.last.term - last.term || vote.last.index - last.index) <= 0;
    };
    if (!isQuorum(members, hasVoted)) {
      throw new Error(
        `${by} leads term ${term} without stored votes of a quorum with no later log`,
      );
    }
    this.#elections.set(term, fact);
    for (const commit of this.#commits.values()) this.#requireComplete(fact, commit);
  }

  /** Log Matching: an index and a term identify an entry and all entries before it. */
  #appended(fact: FactOf<"appended">): void {
    const { by, at, previousTerm, bytes } = fact;
    const known = this.#entries.get(keyOf(at));
    if (known?.bytes === bytes && known.previousTerm === previousTerm) return;
    if (known) throw new Error(`the log of ${by} has entry ${keyOf(at)}, but differs up to there`);
    if (this.#elections.get(at.term)?.by !== by) {
      throw new Error(`${by} created entry ${keyOf(at)} without leading that term`);
    }
    this.#entries.set(keyOf(at), fact);
  }

  #commit({ by, at, members }: FactOf<"committed">): void {
    if (this.#committed[at.index] === at.term) return;
    const stored = mapAt(this.#stored, at.term);
    const isOwn = this.#elections.get(at.term)?.by === by && this.#terms.get(by) === at.term;
    if (!members || !isOwn || !isQuorum(members, (voter) => (stored.get(voter) ?? 0) >= at.index)) {
      throw new Error(`${by} commits entry ${keyOf(at)}, which no quorum has stored in its term`);
    }
    const lastKnown = this.#committed.length - 1;
    let next = at;
    for (; next.index > lastKnown; next = this.#before(next))
      this.#committed[next.index] = next.term;
    if (this.#committed[next.index] !== next.term) {
      throw new Error(`two entries are committed at index ${next.index}`);
    }
    this.#commits.set(at.term, at);
    for (const election of this.#elections.values()) this.#requireComplete(election, at);
  }

  /** Leader Completeness, also if the entry is committed only after the election. */
  #requireComplete({ by, term, last }: FactOf<"elected">, commit: LogPosition): void {
    if (term <= commit.term) return;
    let next = last;
    while (next.index > commit.index) next = this.#before(next);
    if (keyOf(next) === keyOf(commit)) return;
    throw new Error(`${by} leads term ${term} without the committed entry ${keyOf(commit)}`);
  }

  #before(position: LogPosition): LogPosition {
    return { index: position.index - 1, term: this.#entries.get(keyOf(position))!.previousTerm };
  }
}

function keyOf({ index, term }: LogPosition): string {
  return `${index}/${term}`;
}

function mapAt<V>(maps: Map<number, Map<string, V>>, term: number): Map<string, V> {
  if (!maps.has(term)) maps.set(term, new Map());
  return maps.get(term)!;
}

function isQuorum(
  { voters, outgoing = voters }: Members,
  counts: (id: string) => boolean,
): boolean {
  return [voters, outgoing].every((ids) => 2 * ids.filter(counts).length > ids.length);
}
