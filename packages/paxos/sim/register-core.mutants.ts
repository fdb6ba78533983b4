import type { MutantsOfTarget } from "@quorate/sim";

const REGISTER = "packages/paxos/src/register";

const mutants: MutantsOfTarget = {
  target: "register-core",
  maxSeeds: 400,
  mutants: [
    // Either epoch check alone is enough: a reply carries the acceptor's epoch, and a proposer in
    // an earlier epoch drops it. This bug therefore removes both.
    {
      bug: "frames of any epoch are accepted",
      file: `${REGISTER}/core/register-core.ts`,
      original: "    const { epoch } = this.#config;",
      planted: "    const { epoch } = frame;",
    },
    {
      bug: "a node in an earlier epoch is not sent the configuration",
      file: `${REGISTER}/core/register-core.ts`,
      original: 'return this.#outbox.control(from, { kind: "config", config: this.#config });',
      planted: "return;",
    },
    {
      bug: "new members need not accept during a change of members",
      file: `${REGISTER}/core/config-quorums.ts`,
      original: "isPhase2Quorum: isQuorum",
      planted: "isPhase2Quorum: isOld",
    },
    {
      bug: "new members need not promise during a change of members",
      file: `${REGISTER}/core/config-quorums.ts`,
      original: "isPhase1Quorum: isQuorum",
      planted: "isPhase1Quorum: isOld",
    },
    {
      bug: "a key's acceptor replies before its state is durable",
      file: `${REGISTER}/core/register-acceptor.ts`,
      original: "if (isDurable) this.#parts.reply(to, reply);",
      planted: "if (isDurable || writtenIn) this.#parts.reply(to, reply);",
    },
    {
      bug: "a collected key's promise is lost in a restart",
      file: `${REGISTER}/core/register-acceptor.ts`,
      original: 'if (forgotten.raise(ballot)) persistence.record({ kind: "forgotten", ballot });',
      planted: "forgotten.raise(ballot);",
    },
    {
      bug: "a proposer builds on the last promise's value, not that of the highest ballot",
      file: `${REGISTER}/core/key-proposer.ts`,
      original: "this.#propose(phase.promises, phase.forgotten,",
      planted: "this.#propose({ ballot, highest: accepted }, phase.forgotten,",
    },
    {
      bug: "a proposer uses its promised ballot twice",
      file: `${REGISTER}/core/key-proposer.ts`,
      original: "this.#keep({ promised: next.ballot, accepted: proposal });",
      planted: "this.#keep({ promised: proposal.ballot, accepted: proposal });",
    },
    {
      bug: "a request is never retransmitted",
      file: `${REGISTER}/core/key-proposer.ts`,
      original: "    else this.#retransmit();",
      planted: "    else this.#sinceSentMs = 0;",
    },
  ],
};

export default mutants;
