/**
 * Explores all histories of one voter whose disk is wiped or replaced, while its peers keep theirs.
 * The `raft-identity` and `paxos-identity` simulations cover the I/O, and faults on several nodes.
 */
import { expect, it } from "vitest";
import {
  acceptPeer,
  decideAdmission,
  mayJoin,
  type PeerIdentity,
  type Verdict,
  type VoterResponse,
} from "../src/identity/core/admission-rules.ts";

const RULES = { acceptPeer, decideAdmission, mayJoin };
const MAX_DISKS = 3;

interface Peer {
  readonly known: PeerIdentity;
  readonly hasData: boolean;
  /** The last response that reached the node since its start. */
  readonly response: VoterResponse | undefined;
}

interface State {
  readonly peers: readonly Peer[];
  readonly disk: PeerIdentity;
  /** A `wiped` disk follows one that was admitted, and an `unused` disk one that never was. */
  readonly origin: "first" | "replacement" | "wiped" | "unused";
  readonly wasAdmitted: boolean;
  readonly startedWithData: boolean;
  readonly verdict: Verdict;
}

const isOpen = ({ verdict }: State) => verdict === "admitted" || verdict === "confirmed";
const isRightful = ({ origin }: State) => origin === "first" || origin === "replacement";
const namesOf = (peers: readonly Peer[]) => peers.map((_, at) => `p${at}`);
const responsesOf = (peers: readonly Peer[]) =>
  new Map(peers.flatMap(({ response }, at) => (response ? [[`p${at}`, response] as const] : [])));

/** Peers are interchangeable, so their order is not part of the key. */
function keyOf({ peers, disk, origin, wasAdmitted, startedWithData, verdict }: State): string {
  const each = peers.map(
    ({ known, hasData, response }) =>
      `${known.storageId} ${known.joinIndex} ${hasData} ${response}`,
  );
  return [
    disk.storageId,
    disk.joinIndex,
    origin,
    wasAdmitted,
    startedWithData,
    verdict,
    ...each.toSorted(),
  ].join();
}

class Model {
  readonly #rules: typeof RULES;

  constructor(planted: Partial<typeof RULES> = {}) {
    this.#rules = { ...RULES, ...planted };
  }

  /** Returns the number of reachable states. Throws at the first one that violates a property. */
  explore(size: number): number {
    const known = { storageId: 0, joinIndex: 0 };
    const first: State = {
      peers: Array.from({ length: size - 1 }, () => ({
        known,
        hasData: false,
        response: undefined,
      })),
      disk: { storageId: 1, joinIndex: 0 },
      origin: "first",
      wasAdmitted: false,
      startedWithData: false,
      verdict: "undecided",
    };
    const states = new Map([[keyOf(first), first]]);
    for (const [key, state] of states) {
      const violation = this.#violation(state);
      if (violation) throw new Error(`${violation}: ${key}`);
      for (const next of this.#steps(state)) states.set(keyOf(next), next);
    }
    return states.size;
  }

  #violation(state: State): string | undefined {
    const { peers, disk, origin, verdict } = state;
    const looksNew = peers.every(({ response }) => response === "blank");
    if (origin === "wiped" && isOpen(state)) return "safety: a wiped voter votes";
    if (isRightful(state) && verdict === "data-lost") return "safety: an intact voter is stopped";
    const firstDisk = { storageId: 1, joinIndex: 0, term: 1, isConfirmed: false };
    const takesBack = ({ known }: Peer) =>
      known.storageId > 1 && this.#rules.acceptPeer(known, firstDisk, { index: 0, hasPeer: true });
    if (peers.some(takesBack)) return "safety: an old disk displaces its successor";

    if (origin === "first" && looksNew && !isOpen(state)) return "liveness: a new cluster waits";
    if (isRightful(state) && state.startedWithData && !isOpen(state))
      return "liveness: a restarted voter waits";
    const end = this.#exchangeWithAll(this.#exchangeWithAll(state));
    const isKnown = end.peers.every(({ known }) => known.storageId === disk.storageId);
    if (isRightful(state) && !(isOpen(end) && isKnown)) return "liveness: a voter is shut out";
    if (origin === "wiped" && end.verdict !== "data-lost") return "liveness: a loss is unreported";
    return undefined;
  }

  *#steps(state: State): Iterable<State> {
    const { peers, disk, origin, wasAdmitted, startedWithData } = state;
    for (const [at, peer] of peers.entries()) {
      yield this.#exchange(state, at, "delivered");
      yield this.#exchange(state, at, "lost");
      yield { ...state, peers: peers.with(at, { ...peer, hasData: true }) };
    }
    yield this.#start(state, startedWithData);
    yield this.#start(state, wasAdmitted);
    if (disk.storageId === MAX_DISKS) return;
    const empty = {
      ...state,
      disk: { storageId: disk.storageId + 1, joinIndex: 0 },
      wasAdmitted: false,
    };
    yield this.#start(
      { ...empty, origin: wasAdmitted || origin === "wiped" ? "wiped" : "unused" },
      false,
    );
    if (peers.every(({ hasData }) => hasData)) yield* this.#replacements(empty);
  }

  /** The node is removed and added again with its empty disk. Any subset of the peers notices. */
  *#replacements(state: State): Iterable<State> {
    const { storageId } = state.disk;
    const claim = { ...state.disk, term: 0, isConfirmed: false };
    const removal = { index: 10 * storageId, hasPeer: false };
    for (let subset = 0; subset < 2 ** state.peers.length; subset++) {
      const peers = state.peers.map((peer, at): Peer => {
        if ((subset & (1 << at)) === 0) return { ...peer, response: undefined };
        const known = this.#rules.acceptPeer(peer.known, claim, removal);
        if (!known) throw new Error("liveness: a removed voter cannot return");
        return { ...peer, known, response: "has-data" };
      });
      if (!this.#rules.mayJoin(namesOf(peers), responsesOf(peers))) continue;
      const disk = { storageId, joinIndex: removal.index };
      yield this.#start({ ...state, peers, disk, origin: "replacement" }, false);
    }
  }

  #start(state: State, startedWithData: boolean): State {
    const peers = state.peers.map((peer) => ({ ...peer, response: undefined }));
    return this.#decide({ ...state, peers, startedWithData, verdict: "undecided" });
  }

  #exchangeWithAll(state: State): State {
    return state.peers.reduce((next, _, at) => this.#exchange(next, at, "delivered"), state);
  }

  #exchange(state: State, at: number, reply: "delivered" | "lost"): State {
    const { peers, disk, startedWithData, verdict } = state;
    if (verdict === "data-lost") return state;
    const { known, hasData, response } = peers[at]!;
    const claim = { term: Number(startedWithData), isConfirmed: verdict === "confirmed", ...disk };
    const accepted = this.#rules.acceptPeer(known, claim, { index: 0, hasPeer: true });
    const acceptance = hasData ? "has-data" : "blank";
    const sent = accepted ? acceptance : "knows-other";
    const peer: Peer = {
      known: accepted ?? known,
      hasData,
      response: reply === "lost" ? response : sent,
    };
    return this.#decide({ ...state, peers: peers.with(at, peer) });
  }

  #decide(state: State): State {
    const verdict = this.#rules.decideAdmission(state.verdict, {
      others: namesOf(state.peers),
      responses: responsesOf(state.peers),
      isTrusted: state.startedWithData || state.origin === "replacement",
      trustsBlankMajority: false,
    });
    const next = { ...state, verdict };
    return isOpen(next) ? { ...next, wasAdmitted: true } : next;
  }
}

it.each([2, 3, 4, 5])(
  "of %i voters, a wiped one is stopped and an intact one is admitted",
  (size) => {
    expect(new Model().explore(size)).toBeGreaterThan(50);
  },
);

it.each<[string, Partial<typeof RULES>]>([
  ["any ID is accepted", { acceptPeer: (_, claim) => claim }],
  [
    "a confirmed ID overrules no voter",
    { acceptPeer: (known, claim, at) => acceptPeer(known, { ...claim, isConfirmed: false }, at) },
  ],
  [
    "a restarted replacement is not recognized",
    { acceptPeer: (known, claim, at) => acceptPeer(known, { ...claim, term: 0 }, at) },
  ],
  [
    "any disk with data is a successor",
    { acceptPeer: (known, claim, at) => acceptPeer({ ...known, joinIndex: -1 }, claim, at) },
  ],
  [
    "a removal is ignored",
    { acceptPeer: (known, claim, at) => acceptPeer(known, claim, { ...at, hasPeer: true }) },
  ],
  [
    "a blank node is trusted",
    { decideAdmission: (last, seen) => decideAdmission(last, { ...seen, isTrusted: true }) },
  ],
  [
    "a blank majority is trusted",
    {
      decideAdmission: (last, seen) =>
        decideAdmission(last, { ...seen, trustsBlankMajority: true }),
    },
  ],
  [
    "a node with data is not trusted",
    { decideAdmission: (last, seen) => decideAdmission(last, { ...seen, isTrusted: false }) },
  ],
  [
    "one voter is not counted",
    {
      decideAdmission: (last, seen) =>
        decideAdmission(last, { ...seen, others: seen.others.slice(1) }),
    },
  ],
  ["an addition overtakes the ID", { mayJoin: (_, responses) => responses.size > 0 }],
])("the exploration finds a planted bug: %s", (_, planted) => {
  expect(() => [3, 4].map((size) => new Model(planted).explore(size))).toThrow(/safety|liveness/);
});
