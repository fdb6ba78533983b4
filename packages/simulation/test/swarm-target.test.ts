import { describe, expect, it } from "vitest";
import {
  reportFailure,
  type SimulationTarget,
  type SwarmContext,
  type SwarmRun,
  swarmTarget,
} from "../src/index.ts";
import { counterTarget } from "./counter-cluster.ts";

const SAFETY = { mode: "safety" } as const;

/** A target whose nodes do nothing, with some callbacks and options replaced. */
function idleTarget(
  callbacks: (context: SwarmContext<object>) => Partial<SwarmRun<object>> = () => ({}),
  definition: object = {},
): SimulationTarget {
  return swarmTarget<object>({
    name: "idle",
    coverage: [],
    faults: [],
    durationMs: 500,
    begin: (context) => ({
      boot: async () => ({}),
      startUsers() {},
      check() {},
      isSettled: () => true,
      checkEnd() {},
      ...callbacks(context),
    }),
    ...definition,
  });
}

async function failureOf(target: SimulationTarget): Promise<string | undefined> {
  const { failure } = await target.run(1, SAFETY);
  return failure?.reason;
}

function throwing(value: unknown): () => never {
  return () => {
    throw value;
  };
}

describe("swarmTarget", () => {
  it.each<[object, string]>([
    [{ faults: ["crash", "partitions"] }, 'not "partitions"'],
    [{ faults: "crash" }, "faults must be an array"],
    [{ durationMs: Number.NaN }, "durationMs must be"],
    [{ clusterSizes: [] }, "clusterSizes must be a non-empty array"],
    [{ clusterSize: 3 }, 'unknown option "clusterSize"'],
    [{ unreliableMessage: true }, 'unknown option "unreliableMessage"'],
    [{ damagedNodes: 1 }, "damagedNodes must be a function"],
  ])("rejects the definition %j", (definition, message) => {
    expect(() => idleTarget(undefined, definition)).toThrow(message);
  });

  it.each<[object, string]>([
    [{ mode: "livenes" }, 'not "livenes"'],
    [{ only: "3,7" }, "only must be an array"],
  ])("rejects the run options %j", async (options, message) => {
    await expect(idleTarget().run(1, options as never)).rejects.toThrow(message);
  });

  it.each(["startUsers", "check", "checkEnd"])(
    "fails the run if an async %s rejects",
    async (name) => {
      const target = idleTarget(({ world }) => ({
        async [name]() {
          await world.sleep(10);
          throw new Error("invariant violated");
        },
      }));
      expect(await failureOf(target)).toBe("Error: invariant violated");
    },
  );

  it.each(["check", "checkEnd"])("fails the run if %s returns false", async (name) => {
    for (const check of [() => false, async () => false])
      expect(await failureOf(idleTarget(() => ({ [name]: check })))).toContain(
        `${name}() returned false`,
      );
  });

  it("fails the run if isSettled returns a promise", async () => {
    const target = idleTarget(() => ({ isSettled: (async () => false) as never }));
    expect(await failureOf(target)).toContain("isSettled() returned a promise");
  });

  it("fails the run if the nodes never settle", async () => {
    expect(await failureOf(idleTarget(() => ({ isSettled: () => false })))).toContain(
      "no progress",
    );
  });

  it("fails the run if the final check calls world.fail", async () => {
    const target = idleTarget(({ world }) => ({ checkEnd: () => world.fail("data lost") }));
    expect(await failureOf(target)).toBe("data lost");
  });

  it("reports any thrown value, even if describe throws too", async () => {
    const cyclic = new Error("cyclic");
    cyclic.cause = cyclic;
    for (const thrown of ["a string", undefined, Object.create(null), cyclic]) {
      const target = idleTarget(() => ({ check: throwing(thrown), describe: throwing(thrown) }));
      expect(await failureOf(target)).toEqual(expect.any(String));
    }
  });

  it("fails a run with fewer than minOperations operations", async () => {
    const withOperations = (count: number): SimulationTarget =>
      idleTarget((context) => ({ startUsers: () => (context.operations = count) }), {
        minOperations: 2,
      });
    expect(await failureOf(withOperations(1))).toContain("only 1 operations completed");
    expect(await failureOf(withOperations(2))).toBeUndefined();
  });

  it("produces the recorded schedule for a known seed", async () => {
    // The seeds that users have saved are useless if this changes.
    const { events, traceHash } = await counterTarget("after replication").run(5, SAFETY);
    expect({ events, traceHash }).toEqual({ events: 209, traceHash: "4a17eb0ba7af666e" });
  });
});

describe("reportFailure", () => {
  it("includes the call that replays the failure", async () => {
    const target = idleTarget(() => ({ check: throwing("a bug") }));
    const { text } = await reportFailure(target, "s", SAFETY, await target.run("s", SAFETY));
    expect(text).toContain('target.run("s", {"mode":"safety","only":[]})');
  });

  it("rejects a result that has no failure", async () => {
    const target = idleTarget();
    const reporting = reportFailure(target, 1, SAFETY, await target.run(1, SAFETY));
    await expect(reporting).rejects.toMatchObject({ code: "invalid-option" });
  });
});
