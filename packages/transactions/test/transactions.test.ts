import { setImmediate } from "node:timers/promises";
import { pause, seededRandom } from "@quorate/runtime";
import { VirtualClock } from "@quorate/runtime/testing";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { actionsIn, CallBranch } from "../src/calls.ts";
import { createTransactions, type Participant, type TransactionsOptions } from "../src/index.ts";
import { memoryDecisions } from "./memory-decisions.ts";

const never = () => new Promise<never>(() => {});

/** A participant whose handle runs a callback in the branch. */
class Database implements Participant<(call?: () => Promise<unknown>) => Promise<unknown>> {
  /** The times at which branches were prepared, by name. */
  readonly prepared = new Map<string, number>();
  readonly committed: string[] = [];
  readonly #clock: VirtualClock;
  silentAt: "prepare" | "finish" | "inDoubt" | undefined;

  constructor(clock: VirtualClock) {
    this.#clock = clock;
  }

  async check() {}

  async begin(name: string) {
    const prepare = async () => {
      this.prepared.set(name, this.#clock.now());
      if (this.silentAt === "prepare") await never();
    };
    return { prepare, rollback: async () => {} };
  }

  handle: Participant<(call?: () => Promise<unknown>) => Promise<unknown>>["handle"] =
    (use) => (call) =>
      use(async () => call?.());

  async finish(name: string, as: string) {
    if (this.silentAt === "finish") await never();
    if (this.prepared.delete(name) && as === "commit") this.committed.push(name);
  }

  async inDoubt() {
    if (this.silentAt === "inDoubt") await never();
    return [...this.prepared].map(([name, atMs]) => ({ name, ageMs: this.#clock.now() - atMs }));
  }

  isConflict(error: unknown) {
    return (error as { code?: string }).code === "40001";
  }
}

function setUp(options: Partial<TransactionsOptions<never>> = {}) {
  const clock = new VirtualClock();
  const participants = { north: new Database(clock), south: new Database(clock) };
  const decisions = memoryDecisions(clock);
  const failures: string[] = [];
  const onFailure = (error: Error) => void failures.push(error.message);
  const create = () =>
    createTransactions(
      { name: "bank", decisions, onFailure, ...options, participants },
      { clock, random: seededRandom(1) },
    );
  /** Lets promise chains of any length finish between timers. */
  const advance = async (ms: number, stepMs = 500) => {
    for (let passedMs = 0; passedMs < ms; passedMs += stepMs) {
      await setImmediate();
      await clock.advance(stepMs);
    }
    await setImmediate();
  };
  return { clock, advance, decisions, failures, create, tx: create(), ...participants };
}

const conflict = () => Object.assign(new Error("could not serialize"), { code: "40001" });

describe("options", () => {
  test.each([
    [{ name: undefined }, "name must be"],
    [{ overdueMs: "3000" }, 'overdueMs must be a number of at least 0, not "3000"'],
    [{ resolveEveryMs: Number.NaN }, "resolveEveryMs must be"],
    [{ retentionMs: 5 }, 'unknown option "retentionMs"'],
    [{ decisions: "postgres://app:hunter2@db/app" }, /^decisions must be (?!.*hunter2)/],
  ])("%o is rejected with a message that names the option", (options, message) => {
    expect(() => setUp(options as never)).toThrow(message);
  });

  test("a pool in place of a participant, and a misspelled id, are rejected", async () => {
    const { decisions, tx } = setUp();
    const participants = { north: { query: () => {} } } as never;
    expect(() => createTransactions({ name: "bank", decisions, participants })).toThrow(
      "participants.north must be a participant such as postgres(pool)",
    );
    const run = tx.run(async () => {}, { idempotencyKey: "o-1" } as never);
    await expect(run).rejects.toThrow('unknown option "idempotencyKey"');
  });

  test("undefined means the default, so recovery still runs", async () => {
    const { tx, north, advance } = setUp({
      overdueMs: undefined,
      resolveEveryMs: undefined,
      keepMs: undefined,
    });
    north.prepared.set("quorate/bank/o-1/north", 0);
    await tx.start();
    await advance(25_000);
    expect(north.prepared.size).toBe(1);
    await advance(10_000);
    expect(north.prepared.size).toBe(0);
  });

  test("force does not take a misspelled verdict for a rollback", async () => {
    const { tx, north } = setUp();
    const branch = "quorate/bank/o-1/north";
    north.prepared.set(branch, 0);
    await expect(tx.force({ participant: "north", branch }, "COMMIT" as never)).rejects.toThrow(
      "the verdict must be",
    );
    await expect(tx.force({ participant: "west", branch }, "commit")).rejects.toThrow("west");
    expect(north.prepared.size).toBe(1);
  });
});

describe("run", () => {
  test("cancels an action once when another branch cannot prepare", async () => {
    const { decisions, north } = setUp();
    north.begin = async () => ({
      prepare: () => Promise.reject(conflict()),
      rollback: async () => {},
    });
    let cancels = 0;
    const cancel = async () => void cancels++;
    const service: Participant<{ try(name: string, input: unknown): Promise<unknown> }> = {
      check: async () => {},
      begin: async () => new CallBranch(async () => {}, cancel),
      handle: actionsIn,
      finish: cancel,
      inDoubt: async () => [],
    };
    const tx = createTransactions({ name: "bank", decisions, participants: { north, service } });
    const outcome = await tx.run((t) => Promise.all([t.north(), t.service.try("hold", 1)]), {
      retries: 0,
    });
    expect(outcome.kind).toBe("rejected");
    expect(cancels).toBe(1);
  });

  test.each([[undefined], [null], ["declined"], [Object.create(null)]])(
    "rolls back when the callback throws %o",
    async (thrown) => {
      const { tx, north } = setUp();
      const outcome = await tx.run(async (t) => {
        await t.north();
        throw thrown;
      });
      expect(outcome).toMatchObject({ kind: "rejected", cause: thrown });
      expect(north.committed).toEqual([]);
    },
  );

  test("names the participant that it was waiting for at the timeout", async () => {
    const { tx, advance } = setUp();
    const outcome = tx.run((t) => Promise.all([t.north(), t.south(never)]));
    await advance(11_000);
    expect(await outcome).toMatchObject({
      reason: "rolled back: timed out after 10000 ms while waiting for south",
      cause: { code: "timeout" },
    });
  });

  test.each([
    ["prepare", "rejected"],
    ["finish", "committed"],
  ] as const)("with a participant that is silent at %s is %s", async (call, kind) => {
    const { tx, north, south, advance } = setUp();
    south.silentAt = call;
    const outcome = tx.run((t) => Promise.all([t.north(), t.south()]));
    await advance(11_000);
    expect((await outcome).kind).toBe(kind);
    expect(north.prepared.size).toBe(0);
  });

  test("is rejected when a handle is used after the callback, but before the decision", async () => {
    const { tx, clock, north, south, advance } = setUp();
    const begin = north.begin.bind(north);
    north.begin = async (name) => ({ ...(await begin(name)), prepare: () => pause(clock, 1_000) });
    const outcome = tx.run(async (t) => {
      await t.north();
      void pause(clock, 500).then(() => t.south().catch(() => {}));
    });
    await advance(2_000, 100);
    expect(await outcome).toMatchObject({ kind: "rejected", cause: { code: "over" } });
    expect([...north.committed, ...south.committed]).toEqual([]);
  });

  test("is repeated when it fails after a concurrent run with its ID has committed", async () => {
    const { tx } = setUp();
    const first = tx.run((t) => t.north(), { id: "o-1" });
    const second = tx.run(() => first.then(() => Promise.reject(new Error("duplicate key"))), {
      id: "o-1",
    });
    expect([(await first).kind, (await second).kind]).toEqual(["committed", "repeated"]);
  });

  test("reports a branch that it cannot finish", async () => {
    const { tx, north, failures } = setUp();
    north.finish = () => Promise.reject(new Error("disk full"));
    expect((await tx.run((t) => t.north())).kind).toBe("committed");
    expect(failures).toEqual(["disk full"]);
  });

  test("commits a burst whose lookups of IDs together take longer than the deadline", async () => {
    const { tx, clock, decisions, advance } = setUp();
    let lastMs = 0;
    decisions.find = async () => {
      lastMs = Math.max(lastMs, clock.now()) + 50;
      await pause(clock, lastMs - clock.now());
      return undefined;
    };
    const runs = Array.from({ length: 400 }, (_, at) => tx.run(async () => {}, { id: `o-${at}` }));
    await advance(30_000);
    expect(new Set((await Promise.all(runs)).map(({ kind }) => kind))).toEqual(
      new Set(["committed"]),
    );
  });

  test("ends a burst within one deadline when the lookup of IDs gets no response", async () => {
    const { tx, decisions, advance } = setUp();
    decisions.find = never;
    const kinds: string[] = [];
    for (let at = 0; at < 400; at++) {
      void tx.run(async () => {}, { id: `o-${at}` }).then(({ kind }) => kinds.push(kind));
    }
    await advance(11_000);
    expect(kinds).toEqual(Array.from({ length: 400 }, () => "unknown"));
  });

  test("is unknown when the decision store is silent", async () => {
    const { tx, decisions, north, advance } = setUp();
    decisions.decide = never;
    const outcome = tx.run((t) => t.north());
    await advance(25_000);
    expect((await outcome).kind).toBe("unknown");
    expect(north.prepared.size).toBe(1);
  });
});

describe("retries", () => {
  test.each([[undefined], ["o-1"]])("commit once after wrapped conflicts, id %s", async (id) => {
    const { tx, north, advance } = setUp({ retries: 3 });
    let calls = 0;
    const outcome = tx.run(
      async (t) => {
        await t.north();
        if (++calls < 3) throw new Error("query failed", { cause: conflict() });
        return calls;
      },
      { id },
    );
    await advance(5_000);
    expect(await outcome).toMatchObject({ kind: "committed", value: 3 });
    expect(north.committed).toHaveLength(1);
  });

  test.each([
    [0, conflict(), 1],
    [2, conflict(), 3],
    [2, new Error("sold out"), 1],
  ])("with a limit of %i and %s run the callback %i times", async (retries, error, expected) => {
    const { tx, advance } = setUp();
    let calls = 0;
    const outcome = tx.run(() => (calls++, Promise.reject(error)), { retries });
    await advance(5_000);
    expect(await outcome).toMatchObject({ kind: "rejected", cause: error });
    expect(calls).toBe(expected);
  });

  test.each([
    [["north", "south"], 1],
    [["south", "north"], 2],
  ] as const)("a slow second call in the order %s runs %i times", async (order, expected) => {
    const { tx, clock, advance } = setUp({ retries: 5 });
    let calls = 0;
    const outcome = tx.run(async (t) => {
      calls++;
      await t[order[0]]();
      await t[order[1]](() => pause(clock, 1_500));
    });
    await advance(10_000, 100);
    expect((await outcome).kind).toBe("committed");
    expect(calls).toBe(expected);
  });
});

describe("recovery", () => {
  test("finishes a branch on time while another participant is silent, and reports it", async () => {
    const { tx, north, south, failures, advance } = setUp({ overdueMs: 2_000 });
    south.silentAt = "inDoubt";
    north.prepared.set("quorate/bank/o-1/north", 0);
    await tx.start();
    await advance(3_000);
    expect(north.prepared.size).toBe(0);
    await advance(10_000);
    expect(failures).toContain("south did not respond within 10000 ms");
  });

  test("continues when onFailure throws", async () => {
    const onFailure = () => {
      throw new Error("no log");
    };
    const { tx, north, advance } = setUp({ onFailure });
    north.silentAt = "inDoubt";
    north.prepared.set("quorate/bank/o-1/north", 0);
    await tx.start();
    await advance(20_000);
    north.silentAt = undefined;
    await advance(30_000);
    expect(north.prepared.size).toBe(0);
  });

  test("lists and reports the branch of a participant that was renamed", async () => {
    const { tx, north, failures, advance } = setUp();
    north.prepared.set("quorate/bank/o-1/nord", 0);
    await tx.start();
    await advance(70_000);
    expect(await tx.inDoubt()).toMatchObject([{ id: "o-1", participant: "north" }]);
    expect(failures[0]).toContain("add a participant named nord again");
  });

  test("runs again after stop and start", async () => {
    const { tx, north, advance } = setUp({ overdueMs: 0 });
    await tx.start();
    await Promise.all([tx.stop(), advance(500)]);
    north.prepared.set("quorate/bank/o-1/north", 0);
    await tx.start();
    await advance(500);
    expect(north.prepared.size).toBe(0);
  });
});

describe("stop", () => {
  test("waits for a transaction in flight", async () => {
    const { tx, clock, north, advance } = setUp();
    void tx.run((t) => t.north(() => pause(clock, 3_000)));
    const committedAtStop = tx.stop().then(() => north.committed.length);
    await advance(5_000);
    expect(await committedAtStop).toBe(1);
  });

  test("returns at its deadline although a transaction hangs", async () => {
    const { tx, clock } = setUp();
    void tx.run(never, { timeoutMs: 3_600_000 });
    await clock.until(tx.stop());
    expect(clock.now()).toBe(10_000);
  });
});

describe("pruning", () => {
  function withPruneCalls() {
    const bed = setUp({ keepMs: 1_000_000 });
    const calls: (readonly string[])[] = [];
    bed.decisions.prune = async (_prefix, _olderThanMs, except) => void calls.push(except);
    return { ...bed, tx: bed.create(), calls };
  }

  test("is not repeated by polls, other processes or restarts", async () => {
    const { create, advance, calls } = withPruneCalls();
    for (let count = 0; count < 3; count++) {
      await create().start();
      await advance(10_000, 5_000);
    }
    expect(calls).toHaveLength(1);
  });

  test("retains the decision of an old branch that cannot be finished", async () => {
    const { tx, north, advance, calls } = withPruneCalls();
    north.silentAt = "finish";
    north.prepared.set("quorate/bank/o-1~token/north", -1_000_000);
    await tx.start();
    await advance(500);
    expect(calls).toEqual([["bank/o-1"]]);
  });

  test("does not run while a participant is unreachable", async () => {
    const { tx, north, advance, calls } = withPruneCalls();
    north.silentAt = "inDoubt";
    await tx.start();
    await advance(300_000, 5_000);
    expect(calls).toEqual([]);
  });
});

test("the outcome of a generated ID is never rejected because its decision was pruned", async () => {
  const keepMs = 100_000;
  const clock = new VirtualClock();
  const decisions = memoryDecisions(clock);
  const participants = { north: new Database(clock) };
  const tx = createTransactions({ name: "bank", decisions, participants, keepMs }, { clock });
  const { id } = await tx.run((t) => t.north());
  const failed = await tx.run(() => Promise.reject(new Error("no")));
  expect(await tx.outcome(failed.id)).toBe("rejected");

  const now = vi.spyOn(Date, "now").mockReturnValue(Date.now() + 2 * keepMs);
  onTestFinished(() => now.mockRestore());
  expect(await tx.outcome(id)).toBe("committed");
  await clock.advance(2 * keepMs);
  await decisions.forget("", keepMs);
  await expect(tx.outcome(id)).rejects.toMatchObject({ code: "expired" });
  expect(await decisions.list("")).toEqual([]);
  expect(await tx.outcome("order-7")).toBe("rejected");
});
