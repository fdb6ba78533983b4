import { intentOf, lives, Machine } from "@quorate/test-kit/crashing-machine";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { openWal } from "../src/index.ts";

describe("after any crash", () => {
  it("acknowledged records are intact and in order, and truncated ones stay removed", async () => {
    const property = fc.property(lives, fc.nat(), async (sequence, seed) => {
      const machine = new Machine(seed, openWal);
      for (const life of sequence) await machine.live(life);
      await machine.live({ calls: [], ending: "close" });
    });
    await expect(fc.assert(property, { numRuns: 1_000 })).resolves.toBeUndefined();
  });

  it("the log recovers, whichever file operation of whichever call was interrupted", async () => {
    const calls = [
      intentOf("append", 0, 10, 0, 700),
      intentOf("append", 0, 900),
      intentOf("truncateAfter", 0.8),
      intentOf("append", 0, 5, 1_500, 5),
      intentOf("append", 0, 1_000),
      intentOf("dropBefore", 0.9),
      intentOf("reset", 0.9),
      intentOf("append", 0, 30),
    ];
    let operations = 0;
    for (const how of ["kill", "power loss"] as const) {
      for (let atOperation = 1, ended = true; ended; atOperation++) {
        for (let seed = 0; seed < 20; seed++) {
          const machine = new Machine(seed, openWal);
          ended = await machine.live({ calls, ending: { how, atOperation } });
          await machine.live({ calls, ending: "close" });
          await machine.live({ calls: [], ending: "close" });
        }
        operations++;
      }
    }
    expect(operations).toBeGreaterThan(90);
  });
});
