import { describe, expect, it } from "vitest";
import { committed, SimulatedRegister, times } from "./simulated-register.ts";
import { fill, NEW_MEMBERS, SMALL_PAGES, underWrites, versionsOf } from "./register-changes.ts";

describe("a change of members finishes and keeps every value", () => {
  it("although a faster node preempts every ballot for a busy key", async () => {
    const register = new SimulatedRegister({});
    await register.run(async () => {
      await committed(register.node("n2").set("busy", Uint8Array.of(0)));
      for (const to of ["n3", "n4", "n5"]) register.world.network.slow("n1", to, 3_000);
      const change = register.node("n1").changeMembers(NEW_MEMBERS, { timeoutMs: 5_000 });
      await underWrites(register, committed(change), 1);
      expect(await committed(register.node("n4").get("busy"))).toBeDefined();
    });
  });

  it("in repeated calls that are each too short for it", async () => {
    const register = new SimulatedRegister({ ...SMALL_PAGES, bytesPerSecond: 50_000 });
    await register.run(async () => {
      const versions = await fill(register, 100, 1_000);
      const kinds: string[] = [];
      while (kinds.length < 20 && !kinds.includes("committed")) {
        const outcome = await register.node("n1").changeMembers(NEW_MEMBERS, { timeoutMs: 1_000 });
        kinds.push(outcome.kind);
      }
      expect([kinds[0], kinds.at(-1)]).toEqual(["unknown", "committed"]);
      expect(await versionsOf(register, 100)).toEqual(versions);
    });
  });
});

it.each(["timeout", "aborted"])("a copy that is stuck ends as %s", async (reason) => {
  const register = new SimulatedRegister(SMALL_PAGES);
  await register.run(async () => {
    await fill(register, 40, 1_000);
    const abort = new AbortController();
    const change = register.node("n1").changeMembers(NEW_MEMBERS, { signal: abort.signal });
    while (register.node("n4").metrics().keysOnDisk < 5) await register.world.sleep(1);
    await register.node("n4").stop();
    if (reason === "aborted") abort.abort();
    expect(await change).toEqual({ kind: "unknown", reason });
  });
});

describe("bursts that average half of a link's bandwidth all commit", () => {
  it.each([
    { keys: 1, bytes: 60_000 },
    { keys: 50, bytes: 1_000 },
  ])("with $keys values of $bytes bytes", async ({ keys, bytes }) => {
    const register = new SimulatedRegister({ bytesPerSecond: 30_000 });
    const kinds: string[] = [];
    await register.run(async () => {
      const node = register.node("n1");
      await times(8, async (burst) => {
        await register.world.sleep(4_000 * burst);
        const outcomes = await times<{ kind: string }>(keys, (at) =>
          burst < 4 ? node.set(`${burst}/${at}`, new Uint8Array(bytes)) : node.get(`0/${at}`),
        );
        kinds.push(...outcomes.map(({ kind }) => kind));
      });
    });
    expect(new Set(kinds)).toEqual(new Set(["committed"]));
  });
});

it("operations on one key that need several ballots are each applied once, in order", async () => {
  const register = new SimulatedRegister({});
  const grow = (value: Uint8Array | undefined) => new Uint8Array((value?.length ?? 0) + 1);
  const results = await register.run(() =>
    times(600, (at) =>
      committed(register.node("n1").update("k", grow)).then((r) => r!.value.length - at),
    ),
  );
  expect(new Set(results)).toEqual(new Set([1]));
});

it("deleted keys are collected in several rounds, while some are written again", async () => {
  const register = new SimulatedRegister({});
  await register.run(async () => {
    await fill(register, 200, 1);
    await times(200, (at) => committed(register.node("n1").delete(`k${at}`)));
    const versions = await times(20, async (at) => {
      await register.world.sleep(100 * at);
      return committed(register.node("n2").set(`k${at}`, Uint8Array.of(at)));
    });
    await register.world.sleep(30_000);
    expect(register.node("n3").metrics().keysOnDisk).toBe(20);
    expect(await versionsOf(register, 20)).toEqual(versions);
  });
});
