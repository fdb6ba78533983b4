import { describe, expect, it } from "vitest";
import { AppliedBatch } from "../src/replicate/action-history.ts";
import { encodeEntry } from "../src/replicate/entry.ts";

describe("a batch in the action history", () => {
  const calls = [
    ["failed", ["x".repeat(10_000)]],
    ["put", [{ id: 1 }]],
    ["expire", [], "lease"],
  ];

  it("has the added calls, also after the entry's buffer is reused", () => {
    const entry = encodeEntry({ kind: "batch", calls });
    const batch = new AppliedBatch(7, entry);
    batch.add({ position: 1, hasChanged: true, timerArgs: undefined }, 0);
    batch.add({ position: 2, hasChanged: false, timerArgs: ["key"] }, 16);
    entry.fill(0);
    expect(batch.items).toEqual([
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
    const batch = new AppliedBatch(7, encodeEntry({ kind: "batch", calls }));
    batch.add({ position: 2, hasChanged: true, timerArgs: ["y".repeat(2_500)] }, 5_000);
    expect(batch.bytes).toBeGreaterThan(15_000);
  });
});
