import { describe, expect, it } from "vitest";
import { committed, SimulatedRegister } from "./simulated-register.ts";
import { fill, NEW_MEMBERS, SMALL_PAGES, underWrites, versionsOf } from "./register-changes.ts";

describe("a change of members finishes and keeps every value", () => {
  it.each([
    { name: "several pages and batches", keys: 600, bytes: 500, conditions: {} },
    { name: "a small message limit", keys: 100, bytes: 500, conditions: SMALL_PAGES },
  ])("under continuing writes, with $name", async ({ keys, bytes, conditions }) => {
    const register = new SimulatedRegister(conditions);
    await register.run(async () => {
      const versions = await fill(register, keys, bytes);
      const change = register.node("n1").changeMembers(NEW_MEMBERS, { timeoutMs: 3_000 });
      await underWrites(register, committed(change));
      expect(await versionsOf(register, keys)).toEqual(versions);
    });
  });

  it("on a link so slow that each page outlasts timeoutMs, and all of them a minute", async () => {
    const register = new SimulatedRegister({ bytesPerSecond: 30_000 });
    await register.run(async () => {
      const versions = await fill(register, 24, 60_000);
      const startMs = register.world.clock.now();
      await committed(register.node("n1").changeMembers(NEW_MEMBERS));
      expect(register.world.clock.now() - startMs).toBeGreaterThan(60_000);
      expect(await versionsOf(register, 24)).toEqual(versions);
    });
  });
});
