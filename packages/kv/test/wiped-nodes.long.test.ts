import { paxosConsensus, recoverPaxosLog } from "@quorate/paxos/log";
import { recoverZab, zabConsensus } from "@quorate/zab";
import { describe } from "vitest";
import { wipeCases } from "./wiped-node-cases.ts";

describe("a Paxos store with wiped nodes", () => {
  wipeCases(paxosConsensus, recoverPaxosLog);
});
describe("a Zab store with wiped nodes", () => {
  wipeCases(zabConsensus, recoverZab);
});
