import { QuorateError } from "@quorate/runtime/errors";
import { expect, it } from "vitest";
import { leavesOutcomeUnknown } from "../src/saga/unknown-outcome.ts";

it.each(["unknown", "outcome-unknown", "timeout", "connection-lost", "protocol-violation"])(
  "a step that throws Quorate's %s may have been applied, also if it wraps the error",
  (code) => {
    const cause = new QuorateError(code, "no response");
    expect(leavesOutcomeUnknown(cause)).toBe(true);
    expect(leavesOutcomeUnknown(new Error("cannot book", { cause }))).toBe(true);
  },
);

it("a step whose remote handler has thrown has failed", () => {
  expect(leavesOutcomeUnknown(new QuorateError("remote-error", "sold out"))).toBe(false);
});
