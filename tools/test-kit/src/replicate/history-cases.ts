import type { Consensus } from "@quorate/replication/member";
import { describe } from "vitest";
import { continuousCases } from "./history-backup-cases.ts";
import { feedCases } from "./history-feed-cases.ts";
import { goingBackCases } from "./history-going-back-cases.ts";
import type { Recover } from "./history-lab.ts";
import { limitCases } from "./history-limit-cases.ts";

/** Declares the tests of the stored history on one algorithm. */
export function historyCases(consensus: Consensus, recover: Recover): void {
  describe("the feed", () => {
    feedCases(consensus, recover);
  });
  describe("going back", () => {
    goingBackCases(consensus);
  });
  describe("continuous backups", () => {
    continuousCases(consensus);
  });
  describe("the limits of the history", () => {
    limitCases(consensus);
  });
}
