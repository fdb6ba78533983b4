import { describe, expect, it } from "vitest";
import { AppliedRound } from "../src/replicate/history/action-history.ts";
import { encodeEntry, OUTCOME } from "../src/replicate/entries/entry.ts";

describe("a round in the action history", () => {
  const calls = [
    ["failed", ["x".repeat(10_000)]],
    ["put", [{ id: 1 }]],
    ["expire", [], "lease"],
  ];
  const { threw, isListed, hasChanged } = OUTCOME;
  const batch = {
    calls: encodeEntry({ kind: "batch", calls }),
    outcomes: Uint8Array.of(threw, isListed | hasChanged, isListed),
  };

  it("has the calls that did not throw, with a timer's stored arguments", () => {
    const round = new AppliedRound(7);
    round.add(batch, new Map([[2, ["key"]]]));
    expect(round.items).toEqual([
      { kind: "action", index: 7, action: "put", args: [{ id: 1 }], hasChanged: true },
      {
        kind: "action",
        index: 7,
        action: "expire",
        args: ["key"],
        hasChanged: false,
        timer: "lease",
      },
    ]);
  });

  it("counts all that it keeps, including failed calls and a timer's arguments", () => {
    const round = new AppliedRound(7);
    round.add(batch, new Map([[2, ["y".repeat(2_500)]]]));
    expect(round.bytes).toBeGreaterThan(15_000);
  });
});
