import { eraOf, invariant } from "@quorate/replication/internal";
import { Configuration, type Membership, membershipOf, type Voter } from "./configuration.ts";

/** A decided configuration and the slot of its entry. */
export interface DecidedConfiguration extends Membership {
  readonly index: number;
}

/** A storage ID that is never generated, so that pinning it disables a voter. */
const UNUSED_STORAGE_ID = 0;

/**
 * Returns the voters of the first slots, as seen by a node that has promised a ballot of `round`:
 * the initial voters, or the `survivor` if this node was recovered. After a recovery no other node
 * votes in those slots. The others only learn what was decided in them.
 */
export function firstVoters(
  initialVoters: readonly string[],
  round: number,
  survivor?: Voter,
): readonly Voter[] {
  if (survivor) return [survivor];
  const storageId = eraOf(round) > 0 ? UNUSED_STORAGE_ID : undefined;
  return initialVoters.map((node) => ({ node, storageId }));
}

interface Scheduled {
  readonly index: number;
  /** The first slot that uses the configuration: α slots after `index`. */
  readonly from: number;
  readonly configuration: Configuration;
}

/**
 * Maps slots to configurations: "the set of servers that execute instance i + α is determined by
 * the state after execution of instance i" (Paxos Made Simple, §3). The voters are therefore known
 * for exactly α slots after the last decided one.
 */
export class Configurations {
  readonly #window: number;
  /** In slot order. None is ever pruned, because a lagging node may need any of them. */
  readonly #known: Scheduled[];

  /** `window` is α. It is the same on all nodes and never changes. */
  constructor(
    window: number,
    initial: readonly Voter[],
    decided: readonly DecidedConfiguration[] = [],
  ) {
    this.#window = window;
    this.#known = [{ index: 0, from: 0, configuration: new Configuration({ voters: initial }) }];
    for (const each of decided) this.decide(each.index, each);
  }

  /** The newest decided configuration, which may not be in effect yet. */
  get latest(): Configuration {
    return this.#known.at(-1)!.configuration;
  }

  /** The first slot that uses `latest`. */
  get latestFrom(): number {
    return this.#known.at(-1)!.from;
  }

  /**
   * Every configuration except the initial one. These are persisted, and sent before a snapshot.
   */
  get decided(): readonly DecidedConfiguration[] {
    return this.#known
      .filter(({ index }) => index > 0)
      .map(({ index, configuration }) => ({ index, ...membershipOf(configuration) }));
  }

  at(slot: number): Configuration {
    return this.#known.findLast(({ from }) => from <= slot)!.configuration;
  }

  /** The first slot that uses the same configuration as `slot`. */
  firstSlotOf(slot: number): number {
    return this.#known.findLast(({ from }) => from <= slot)!.from;
  }

  /** The last slot that uses the same configuration as `slot`, or infinity for `latest`. */
  lastSlotOf(slot: number): number {
    const next = this.#known.find(({ from }) => from > slot);
    return next ? next.from - 1 : Number.POSITIVE_INFINITY;
  }

  /** The configurations of `slot` and all later slots. */
  since(slot: number): readonly Configuration[] {
    return this.#known
      .filter((_, at) => (this.#known[at + 1]?.from ?? Number.POSITIVE_INFINITY) > slot)
      .map(({ configuration }) => configuration);
  }

  /** Whether `node` is a voter or a learner in `slot` or a later slot. */
  hasMemberSince(slot: number, node: string): boolean {
    return this.since(slot).some((configuration) => configuration.hasMember(node));
  }

  /** Records the configuration that was decided in slot `index`. Returns false if it was known. */
  decide(index: number, membership: Membership): boolean {
    const last = this.#known.at(-1)!;
    if (this.#known.some((known) => known.index === index)) return false;
    invariant(index > last.index, `configuration ${index} was decided after ${last.index}`);
    const from = index + this.#window;
    this.#known.push({ index, from, configuration: new Configuration(membership) });
    return true;
  }
}
