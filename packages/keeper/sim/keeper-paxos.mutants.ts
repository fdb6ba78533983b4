import type { MutantsOfTarget } from "@quorate/sim";

const SRC = "packages/keeper/src";

const mutants: MutantsOfTarget = {
  target: "keeper-paxos",
  maxSeeds: 60,
  mutants: [
    {
      bug: "reads on a follower do not renew the session",
      file: `${SRC}/server/session-timeouts.ts`,
      original: "transport.request(leader, PROTOCOL, encodeIds(sessions), options)",
      planted: "transport.request(leader, PROTOCOL, encodeIds([]), options)",
    },
    {
      bug: "a leader keeps the timeouts of its earlier term",
      file: `${SRC}/server/session-timeouts.ts`,
      original: "        this.#renewedAtMs = new Map();\n",
      planted: "",
    },
  ],
};

export default mutants;
