import { getEventListeners } from "node:events";
import { expect, it } from "vitest";
import { type ProposalOutcome, Proposals } from "../src/driver/write/proposals.ts";

it("proposals that share a signal add one listener to it, and leave none", () => {
  const proposals = new Proposals();
  const controller = new AbortController();
  const outcomes: ProposalOutcome[] = [];
  const settle = (outcome: ProposalOutcome): void => void outcomes.push(outcome);
  for (const index of [1, 2, 3]) {
    proposals.add(index, { term: 1, deadlineMs: Infinity, settle }, controller.signal);
  }
  expect(getEventListeners(controller.signal, "abort")).toHaveLength(1);
  proposals.applied(1, 1, { kind: "skipped" });
  controller.abort();
  expect(outcomes.map(({ kind }) => kind)).toEqual(["committed", "unknown", "unknown"]);
  expect(getEventListeners(controller.signal, "abort")).toEqual([]);
});
