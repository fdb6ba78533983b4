import type { Members } from "@quorate/replication/internal";
import type { Proof } from "@quorate/test-kit/explorer";
import type { Recency, Zxid } from "../src/core/message.ts";

/** Something that a node has done. `members` is the configuration in its log. */
export type ZabFact = { readonly by: string; readonly epoch: number } & (
  | ({
      /** `epoch` has reached its disk, beside this history. */ readonly kind: "accepted";
    } & Recency)
  | { readonly kind: "promised"; readonly to: string }
  | ({
      /** It has completed phase 1. */ readonly kind: "elected";
      readonly members: Members;
    } & Recency)
  | {
      /** It has put a transaction into its log in memory. */
      readonly kind: "appended";
      readonly at: Zxid;
      readonly previousEpoch: number;
      readonly bytes: string;
    }
  | {
      /** `epoch` is the current one on its disk. */ readonly kind: "synchronized";
      readonly last: Zxid;
    }
  | { readonly kind: "committed"; readonly at: Zxid; readonly members: Members | undefined }
);

type FactOf<Kind> = Extract<ZabFact, { kind: Kind }>;

/**
 * Checks the conditions that `DESIGN.md` lists, including primary order. Quorums and the order of
 * histories are computed here again, so that a bug in the core cannot also hide itself.
 */
export class ZabProof implements Proof<ZabFact> {
  readonly #acceptedEpochs = new Map<string, number>();
  /** These three are keyed by node and epoch. */
  readonly #accepted = new Map<string, Recency>();
  readonly #promises = new Map<string, string>();
  readonly #synchronizedUpTo = new Map<string, number>();
  readonly #leaders = new Map<number, FactOf<"elected">>();
  /** All transactions by zxid. Each names its predecessor, so they form a tree. */
  readonly #tree = new Map<string, FactOf<"appended">>();
  /** The epoch of each committed transaction, by index. */
  readonly #committed: number[] = [0];
  /** The last transaction that the leader of each epoch has committed. */
  readonly #commits = new Map<number, Zxid>();

  add(fact: ZabFact): void {
    switch (fact.kind) {
      case "accepted":
        return this.#accept(fact);
      case "promised":
        return this.#promise(fact);
      case "elected":
        return this.#elect(fact);
      case "appended":
        return this.#append(fact);
      case "synchronized":
        return this.#synchronize(fact);
      case "committed":
        return this.#commit(fact);
    }
  }

  #accept(fact: FactOf<"accepted">): void {
    const { by, epoch } = fact;
    if (epoch <= (this.#acceptedEpochs.get(by) ?? 0))
      throw new Error(`${by} went back to epoch ${epoch}`);
    this.#acceptedEpochs.set(by, epoch);
    this.#accepted.set(`${by}/${epoch}`, fact);
  }

  #promise({ by, epoch, to }: FactOf<"promised">): void {
    const key = `${by}/${epoch}`;
    if (!this.#accepted.has(key))
      throw new Error(`${by} promised epoch ${epoch} before storing it`);
    if ((this.#promises.get(key) ?? to) !== to)
      throw new Error(`${by} promised epoch ${epoch} twice`);
    this.#promises.set(key, to);
  }

  #elect(fact: FactOf<"elected">): void {
    const { by, epoch, currentEpoch, last, members } = fact;
    const other = this.#leaders.get(epoch);
    if (other) throw new Error(`${other.by} and ${by} both lead epoch ${epoch}`);
    const supports = (voter: string): boolean => {
      const history = this.#accepted.get(`${voter}/${epoch}`);
      if (!history || (this.#promises.get(`${voter}/${epoch}`) ?? voter) !== by) return false;
      const { term, index } = history.last;
      return (history.currentEpoch - currentEpoch || term - last.term || index - last.index) <= 0;
    };
    if (!isQuorum(members, supports)) {
      throw new Error(
        `${by} leads epoch ${epoch} without promises of a quorum with no later history`,
      );
    }
    this.#leaders.set(epoch, fact);
    for (const [earlier, at] of this.#commits) this.#requireInherited(fact, earlier, at);
  }

  /** Primary order: an epoch is one chain, which starts where its committed initial history ends. */
  #append(fact: FactOf<"appended">): void {
    const { by, epoch, at, previousEpoch, bytes } = fact;
    const known = this.#tree.get(keyOf(at));
    if (known?.bytes === bytes && known.previousEpoch === previousEpoch) return;
    if (known) throw new Error(`the history of ${by} has ${keyOf(at)}, but differs up to there`);
    const leader = this.#leaders.get(at.term);
    if (leader?.by !== by || epoch !== at.term) {
      throw new Error(`${by} created ${keyOf(at)} without leading that epoch`);
    }
    const previous = { index: at.index - 1, term: previousEpoch };
    if (previousEpoch !== epoch && keyOf(previous) !== keyOf(leader.last)) {
      throw new Error(`${keyOf(at)} does not follow the initial history of its epoch`);
    }
    if (previousEpoch !== epoch && !this.#isStored(leader.members, epoch, previous.index)) {
      throw new Error(`${by} proposes in epoch ${epoch} before a quorum has synchronized`);
    }
    this.#tree.set(keyOf(at), fact);
  }

  #synchronize({ by, epoch, last }: FactOf<"synchronized">): void {
    const initial = this.#leaders.get(epoch)?.last;
    if (!initial || (last.term !== epoch && keyOf(last) !== keyOf(initial))) {
      throw new Error(`${by} has the current epoch ${epoch}, but not the history of its leader`);
    }
    const key = `${by}/${epoch}`;
    this.#synchronizedUpTo.set(key, Math.max(last.index, this.#synchronizedUpTo.get(key) ?? 0));
  }

  #commit({ by, epoch, at, members }: FactOf<"committed">): void {
    if (this.#committed[at.index] === at.term) return;
    if (
      !members ||
      this.#leaders.get(epoch)?.by !== by ||
      !this.#isStored(members, epoch, at.index)
    ) {
      throw new Error(`${by} commits ${keyOf(at)}, which no quorum has stored in epoch ${epoch}`);
    }
    const knownUpTo = this.#committed.length - 1;
    let zxid = at;
    for (; zxid.index > knownUpTo; zxid = this.#previous(zxid))
      this.#committed[zxid.index] = zxid.term;
    if (this.#committed[zxid.index] !== zxid.term) {
      throw new Error(`two transactions are committed at index ${zxid.index}`);
    }
    this.#commits.set(epoch, at);
    for (const leader of this.#leaders.values()) this.#requireInherited(leader, epoch, at);
  }

  #isStored(members: Members, epoch: number, index: number): boolean {
    return isQuorum(
      members,
      (voter) => (this.#synchronizedUpTo.get(`${voter}/${epoch}`) ?? -1) >= index,
    );
  }

  /** What an epoch commits is in the initial history of every later one, whenever that began. */
  #requireInherited({ by, epoch, last }: FactOf<"elected">, committedIn: number, at: Zxid): void {
    if (epoch <= committedIn) return;
    let zxid = last;
    while (zxid.index > at.index) zxid = this.#previous(zxid);
    if (keyOf(zxid) !== keyOf(at))
      throw new Error(`${by} leads epoch ${epoch} without ${keyOf(at)}`);
  }

  #previous(zxid: Zxid): Zxid {
    return { index: zxid.index - 1, term: this.#tree.get(keyOf(zxid))!.previousEpoch };
  }
}

function keyOf({ term, index }: Zxid): string {
  return `${term}:${index}`;
}

function isQuorum({ voters, outgoing }: Members, counts: (id: string) => boolean): boolean {
  const isMajority = (ids: readonly string[]): boolean =>
    ids.filter(counts).length > ids.length / 2;
  return isMajority(voters) && (!outgoing || isMajority(outgoing));
}
