import type { Algorithm } from "./locator.ts";

/** The theoretical properties of an algorithm, as human-readable text. n is the node count. */
export interface Profile {
  readonly lookup: string;
  readonly memory: string;
  readonly balance: string;
  readonly disruption: string;
  readonly takeWhen: string;
}

export const PROFILES: Readonly<Record<Exclude<Algorithm, CompatibleOnly>, Profile>> = {
  ring: {
    lookup: "O(1)",
    memory: "10 to 17 bytes per point",
    balance: "deviation 1/√points",
    disruption: "minimal",
    takeWhen:
      "the default; supports removing any node, replicas, weights and exact migration plans",
  },
  rendezvous: {
    lookup: "O(n)",
    memory: "20 bytes per node",
    balance: "perfect",
    disruption: "minimal",
    takeWhen: "up to a few dozen nodes; follows weights exactly and spreads replicas best",
  },
  jump: {
    lookup: "O(ln n)",
    memory: "none",
    balance: "perfect",
    disruption: "minimal",
    takeWhen: "numbered shards, where only the last one is ever removed",
  },
  maglev: {
    lookup: "O(1)",
    memory: "4 bytes per table entry",
    balance: "within 1 %",
    disruption: "nearly minimal",
    takeWhen: "load balancing; very fast and even, but a change moves a few extra keys",
  },
  "multi-probe": {
    lookup: "O(probes)",
    memory: "12 bytes per node",
    balance: "peak 1 + 1/(probes - 1)",
    disruption: "minimal",
    takeWhen: "very many nodes with little memory",
  },
  anchor: {
    lookup: "O(1 + ln(capacity/n))",
    memory: "20 bytes per unit of capacity",
    balance: "perfect",
    disruption: "minimal",
    takeWhen: "a known maximum size, where every process applies changes in the same order",
  },
  memento: {
    lookup: "O(ln n)",
    memory: "removed nodes only",
    balance: "perfect",
    disruption: "minimal",
    takeWhen: "no known maximum size, where every process applies changes in the same order",
  },
};

type CompatibleOnly = "ketama" | "envoy-ring" | "envoy-maglev";
