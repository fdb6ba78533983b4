// Tests `@quorate/replication/member`. It is here because this package can import both algorithms.
import { paxosConsensus } from "@quorate/paxos/log";
import { zabConsensus } from "@quorate/zab";
import { describe } from "vitest";
import { membershipCases } from "./membership-cases.ts";

describe("members of a Paxos cluster", () => {
  membershipCases(paxosConsensus);
});
describe("members of a Zab cluster", () => {
  membershipCases(zabConsensus);
});
