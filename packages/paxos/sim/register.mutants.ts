import type { MutantsOfTarget } from "@quorate/sim";

const CORE = "packages/paxos/src/core";
const REGISTER = "packages/paxos/src/register";

const mutants: MutantsOfTarget = {
  target: "register",
  maxSeeds: 400,
  mutants: [
    {
      bug: "a node accepts all frames, however far its disk is behind",
      file: "packages/paxos/src/core/persistence.ts",
      original: "return this.#recordedBytes - this.#durableBytes;",
      planted: "return 0;",
    },
    {
      bug: "a promise for an earlier ballot counts for the current one",
      file: `${CORE}/promise-count.ts`,
      original: "if (!isSameBallot(ballot, this.ballot)) return false;",
      planted: "",
    },
    {
      bug: "the cached promise is for a ballot that was already used",
      file: `${REGISTER}/core/key-proposer.ts`,
      original: "new PromiseCount<Cell>(quorums, ballots.next())",
      planted: "new PromiseCount<Cell>(quorums, ballots && ballot)",
    },
    {
      bug: "cached promises complete an operation without a round trip",
      file: `${REGISTER}/core/key-proposer.ts`,
      original: "      return this.#settle(decided.settlements);",
      planted:
        "      this.#keep({ promised: ballot, accepted: undefined });\n" +
        "      return this.#settle(decided.settlements);",
    },
    {
      bug: "the first value among the promises is proposed, not that of the highest ballot",
      file: `${CORE}/proposal.ts`,
      original: "return compareBallots(b.ballot, a.ballot) > 0 ? b : a;",
      planted: "return a;",
    },
    {
      bug: "an accept does not raise the promise",
      file: `${CORE}/acceptor-state.ts`,
      original: "{ promised: proposal.ballot, accepted: proposal }",
      planted: "{ promised: state.promised, accepted: proposal }",
    },
    {
      bug: "a read relies on one acceptor",
      file: `${REGISTER}/core/query-tally.ts`,
      original:
        "return this.#quorums.isPhase1Quorum(nodes) && this.#quorums.isPhase2Quorum(nodes);",
      planted: "return nodes !== NOBODY;",
    },
    {
      bug: "a read completes in one round trip although the acceptors disagree",
      file: `${REGISTER}/core/query-tally.ts`,
      original: "this.#groups.find((each) => isSame(each.accepted, accepted))",
      planted: "this.#groups.find(() => true)",
    },
    {
      bug: "a comparison that fails is not ordered",
      file: `${REGISTER}/core/key-proposer.ts`,
      original: "if (!decided.cell && !this.#attempts) {",
      planted: "if (decided.cell === cell) {",
    },
    {
      bug: "an attempt that another proposer completed is applied again",
      file: `${REGISTER}/core/attempts.ts`,
      original: 'if (applied) return { kind: "applied", results: applied.results };',
      planted: "",
    },
    {
      bug: "a timeout is reported as rejected",
      file: `${REGISTER}/core/key-proposer.ts`,
      original: 'isProposed && operation.kind === "write"',
      planted: "isProposed && false",
    },
    {
      bug: "garbage collection drops a key's promise, so a late accept resurrects it",
      file: `${REGISTER}/core/forgotten-keys.ts`,
      original: "promised: this.#highest, accepted: undefined",
      planted: 'promised: { round: 0, node: "", incarnation: 0 }, accepted: undefined',
    },
    {
      bug: "a key is garbage-collected once a majority has its tombstone",
      file: `${REGISTER}/core/key-collection.ts`,
      original: "const quorums = parts.unanimous();",
      planted: "const quorums = parts.quorums();",
    },
    {
      bug: "a key is garbage-collected although it was written again",
      file: `${REGISTER}/core/forgotten-keys.ts`,
      original: `    accepted.value.value === undefined &&
    isSameBallot(accepted.ballot, ballot) &&
    isSameBallot(promised, ballot)`,
      planted: "    isSameBallot(ballot, ballot) && isSameBallot(promised, promised)",
    },
    {
      bug: "a ballot is used again after a restart",
      file: `${CORE}/identity.ts`,
      original: "incarnation: last.incarnation + 1",
      planted: "incarnation: last.incarnation",
    },
    {
      bug: "an acceptor responds before its write is durable",
      file: `${REGISTER}/core/register-acceptor.ts`,
      original: "Math.max(writtenIn, this.#configWrittenIn) <= persistence.proof.sequence;",
      planted: "Math.max(writtenIn, this.#configWrittenIn) <= Infinity;",
    },
    {
      bug: "a node that lost its disk votes again",
      file: `${REGISTER}/core/register-config.ts`,
      original:
        "member?.storageId === 0 ? mayVote(identity) : member?.storageId === identity.storageId",
      planted: "member?.storageId === 0 || member?.storageId === identity.storageId",
    },
    {
      bug: "new members count before the keys are copied",
      file: `${REGISTER}/driver/member-change.ts`,
      original: "const fence = await this.#copyAll(config);",
      planted: "const fence = config.forgotten;",
    },
    {
      bug: "a scan ends at the joint configuration's record, and misses keys that moved past it",
      file: `${REGISTER}/storage/log-register-storage.ts`,
      original: "    if (!found) return undefined;",
      planted: "    if (!found || this.#index.get(hash)! > this.#metaPlace) return undefined;",
    },
    {
      bug: "a scan skips the key after each page",
      file: `${REGISTER}/storage/key-scans.ts`,
      original: "known ? cursor : snapshot.start",
      planted: "known ? cursor + 1 : snapshot.start",
    },
    {
      bug: "the cleaner restores a record that is being replaced",
      file: `${REGISTER}/storage/log-register-storage.ts`,
      original: "    if (this.#isPending(found.key)) return false;",
      planted: "",
    },
    {
      bug: "a member that rejoins keeps its old keys",
      file: `${REGISTER}/core/register-core.ts`,
      original: "if (now && now.joined !== before?.joined) this.#acceptor.reset();",
      planted: "",
    },
    {
      bug: "a member that rejoins reads its old keys until the reset is durable",
      file: `${REGISTER}/core/register-acceptor.ts`,
      original: "this.#resetIn = this.#parts",
      planted: "this.#parts",
    },
  ],
};

export default mutants;
