import type { MutantsOfTarget } from "@quorate/sim";

const LOG = "packages/paxos/src/log/core";

const mutants: MutantsOfTarget = {
  target: "log-members",
  maxSeeds: 5_000,
  mutants: [
    {
      bug: "a configuration takes effect in the next slot instead of a window later",
      file: `${LOG}/configurations.ts`,
      original: "const from = index + this.#window;",
      planted: "const from = index + 1;",
    },
    {
      bug: "a node that lost its data votes under its old identity",
      file: `${LOG}/configuration.ts`,
      original:
        "return voter.storageId === undefined ? identity.votes : voter.storageId === identity.storageId;",
      planted: "return identity.storageId > 0;",
    },
    {
      bug: "a leader accepts commands before new voters have reported what they accepted",
      file: `${LOG}/leader.ts`,
      original:
        "if (this.#needsPromises || (this.#phase1.findsConfiguration && !isDecided)) return;",
      planted: "if (isDecided === undefined) return;",
    },
    {
      bug: "the window after a configuration is not filled with no-ops",
      file: `${LOG}/leader.ts`,
      original: "while (this.lastIndex < latestFrom - 1) this.append",
      planted: "while (this.lastIndex < -1) this.append",
    },
    {
      bug: "a lagging voter that must lead is not sent the decided slots",
      file: `${LOG}/log-core.ts`,
      original:
        "if (decided < acceptor.decided && !knowsItIsRemoved) this.#sendDecided(from, decided);",
      planted: "",
    },
    {
      bug: "a queued command is proposed after its deadline",
      file: `${LOG}/proposal-queue.ts`,
      original: "if (this.#nowMs - queuedAtMs <= dropAfterMs) {",
      planted: "if (dropAfterMs > 0) {",
    },
    {
      bug: "a leader queues commands that will time out before they are proposed",
      file: `${LOG}/leader.ts`,
      original: "if (this.#queue.delayMs > timeoutMs) return false;",
      planted: "",
    },
    {
      bug: "a non-voter that missed its promotion never requests the decided slots",
      file: `${LOG}/follower.ts`,
      original: "else if (!isVoter) this.#requestCatchUp();",
      planted: "",
    },
    {
      bug: "an acceptor promises a second ballot of a round after following it",
      file: `${LOG}/acceptor.ts`,
      original: "if (ballot.round === this.#contestedRound) return false;",
      planted: "",
    },
    {
      bug: "a chunked promise is continued in slots that have since been decided",
      file: `${LOG}/phase1.ts`,
      original: "undefined : Math.max(next, this.#from);",
      planted: "undefined : next;",
    },
  ],
};

export default mutants;
