import { setImmediate } from "node:timers/promises";
import { VirtualClock } from "@quorate/runtime/testing";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import {
  createTransactions,
  type Decisions,
  type SagaContext,
  type SagaSteps,
  StepRefusedError,
  TransactionsError,
} from "../src/index.ts";
import { MAX_CRASHED_TAKEOVERS } from "../src/saga/saga-takeovers.ts";
import { encodeValue } from "../src/stored-value.ts";
import { SagaRecords } from "../sim/saga-records.ts";

const OVERDUE_MS = 1_000;
const KEEP_MS = 100_000;
const TRIP = "hotel flight charge! mail";
const T1 = { saga: "trip", id: "t1" };

let clock: VirtualClock;
let records: SagaRecords;
/** The steps that ran, and with a leading "-" the compensations. */
let calls: string[];
/** Replaces the body of the step or compensation of that name. */
let bodies: Record<string, (context: SagaContext<any, any>) => unknown>;
let reported: string[];
let warnings: string[];

beforeEach(() => {
  clock = new VirtualClock();
  records = new SagaRecords(clock);
  calls = [];
  bodies = {};
  reported = [];
  warnings = [];
  vi.spyOn(process, "emitWarning").mockImplementation((text) => void warnings.push(String(text)));
});
afterEach(() => void vi.restoreAllMocks());

/** Advances in steps, because a saga chains more promises than the clock awaits by itself. */
async function advance(ms: number): Promise<void> {
  const stepMs = Math.min(ms, Math.max(50, ms / 500));
  await setImmediate();
  for (let at = 0; at < ms; at += stepMs) {
    await clock.advance(stepMs);
    await setImmediate();
  }
}

async function until<T>(promise: Promise<T>): Promise<T> {
  const settled = promise.then(Boolean, Boolean).then(() => true);
  while (!(await Promise.race([settled, setImmediate(false)]))) await clock.advance(50);
  return promise;
}

function coordinator(changes: Partial<Decisions> = {}) {
  const options = {
    name: "travel",
    decisions: { ...records.decisions(), ...changes },
    participants: {},
    overdueMs: OVERDUE_MS,
    resolveEveryMs: 500,
    keepMs: KEEP_MS,
    onFailure: ({ message }: Error) => void reported.push(message),
  };
  return createTransactions(options, { clock });
}

/** Defines the saga "trip" with the steps in `list`. A trailing "!" marks the pivot. */
function release(list = TRIP, changes: Partial<Decisions> = {}, timeoutMs = Infinity) {
  const tx = coordinator(changes);
  const call = (name: string) => (context: SagaContext<unknown, object>) => {
    calls.push(name);
    return (bodies[name] ? bodies[name](context) : Promise.resolve(name)) as Promise<unknown>;
  };
  const add = (steps: SagaSteps<unknown>, entry: string): SagaSteps<unknown> => {
    const name = entry.replace("!", "");
    if (name !== entry) return steps.pivot(name, { run: call(name), timeoutMs });
    return steps.step(name, { run: call(name), compensate: call(`-${name}`), timeoutMs });
  };
  const saga = tx.saga("trip", (steps) => list.split(" ").reduce(add, steps));
  const run = (id = "t1", input?: unknown) => until(saga.run(id, input));
  return { tx, saga, run };
}

/** Leaves a saga open in `step`, as a crash does. */
async function crashIn(step: string, id = "t1"): Promise<void> {
  const crash = new AbortController();
  bodies[step] = () => {
    crash.abort();
    throw new Error("crashed");
  };
  const store = records.decisions();
  const { saga } = release(TRIP, {
    // The crashed process writes nothing more, such as a release.
    decide: async (written, text) => (crash.signal.aborted ? text : store.decide(written, text)),
  });
  await expect(saga.run(id, undefined, { signal: crash.signal })).rejects.toThrow("aborted");
  delete bodies[step];
  calls = [];
}

/** Removes the step list from the open record, as earlier versions wrote it. */
async function dropStepList(): Promise<void> {
  const store = records.decisions();
  await store.remove("travel/saga/open/trip/t1");
  await store.decide(["travel/saga/open/trip/t1"], '{"owner":"old"}');
}

const fail = (message: string) => () => Promise.reject(new Error(message));
const slow = (ms: number) => () =>
  new Promise((resolve) => void clock.setTimer(ms, () => resolve("slow")));
const keys = (kind = "") => records.keys(`travel/saga/${kind}`);

describe("a saga", () => {
  it("runs its steps in order, once per ID, with one write each and one to start", async () => {
    let writes = 0;
    records.onWrite = () => writes++;
    bodies["mail"] = ({ input, results, key }) => `${key}: ${results.hotel} in ${input}`;
    const { run } = release();
    const mail = "travel/trip/t1/mail: hotel in Rome";
    const results = { hotel: "hotel", flight: "flight", charge: "charge", mail };
    expect(await run("t1", "Rome")).toEqual({ kind: "finished", results });
    expect(writes).toBe(6); // The last step and the end are one write to two keys.
    expect(await run("t1", "Rome")).toEqual({ kind: "finished", results });
    expect(calls).toEqual(["hotel", "flight", "charge", "mail"]);
    expect([...warnings, ...reported]).toEqual([]);
  });

  it.each([new Error("full"), "full", undefined, null, { status: 402 }, Object.create(null)])(
    "compensates the failed step and those before it, in reverse, when a step throws %o",
    async (thrown) => {
      bodies["flight"] = () => {
        throw thrown;
      };
      const outcome = await release().run();
      expect(outcome).toEqual({ kind: "undone", step: "flight", reason: expect.any(String) });
      expect(await release().run()).toEqual(outcome);
      expect(calls).toEqual(["hotel", "flight", "-flight", "-hotel"]);
    },
  );

  it("runs each step once when another process runs the same ID concurrently", async () => {
    for (let turns = 0; turns < 120; turns += 3) {
      calls = [];
      const first = release().saga.run(`t${turns}`, "Rome");
      for (let turn = 0; turn < turns; turn++) await Promise.resolve();
      const second = release().saga.run(`t${turns}`, "Rome");
      const [one, other] = await until(Promise.all([first, second]));
      expect(other).toEqual(one);
      expect(calls).toHaveLength(4);
    }
  });

  it("rejects a different input for the same ID, but not a different order of keys", async () => {
    const { run } = release();
    const outcome = await run("t1", { to: "Rome", nights: 2 });
    expect(await run("t1", { nights: 2, to: "Rome" })).toEqual(outcome);
    await expect(run("t1", { to: "Oslo", nights: 2 })).rejects.toThrow("a different input");
    expect(await run("t1", undefined)).toEqual(outcome);
    await crashIn("flight", "t2");
    await expect(run("t2", "another input")).rejects.toThrow("a different input");
    expect(calls).toEqual([]);
    expect(keys("open")).toEqual(["travel/saga/open/trip/t2"]);
  });

  it("has other idempotency keys than a saga or coordinator with another name", async () => {
    const seen = new Set<string>();
    const run = async ({ key }) => void seen.add(key);
    for (const name of ["shop", "billing"]) {
      const options = { name, decisions: records.decisions(), participants: {} };
      const tx = createTransactions(options, { clock });
      for (const saga of ["order", "refund"]) {
        await tx.saga(saga, (steps) => steps.step("payment", { run })).run("o7", 1);
      }
    }
    expect(seen.size).toBe(4);
  });

  it("keeps the idempotency keys with which 0.2.0 started it", async () => {
    const open = JSON.stringify({ owner: "old", steps: ["hotel", "flight"] });
    await records.decisions().decide(["travel/saga/open/trip/t1"], open);
    const seen: string[] = [];
    bodies["hotel"] = bodies["-hotel"] = ({ key }) => seen.push(key);
    bodies["flight"] = fail("full");
    expect(await release("hotel flight").run()).toMatchObject({ kind: "undone" });
    expect(seen).toEqual(["t1/hotel", "t1/hotel"]);
  });

  it("keeps IDs apart of which one is a path below the other", async () => {
    bodies["hotel"] = slow(5 * OVERDUE_MS);
    const ids = ["a", "a/1", "a/hotel"];
    const runs = [...ids, ...ids].map((id) => release().saga.run(id, undefined));
    await until(Promise.all(runs));
    expect(calls).toHaveLength(12);
  });

  it("rejects bad IDs, steps and definitions, and accepts a number as an ID", async () => {
    const { tx, saga, run } = release();
    for (const id of [undefined, "", {}, NaN, "a\0", "x".repeat(513)]) {
      await expect(saga.run(id as string, 1)).rejects.toThrow("a saga's ID must be");
    }
    expect(await run(17 as never)).toEqual(await run("17"));
    expect(() => release("a a")).toThrow('the step "a" is defined twice');
    expect(() => release("c b/c")).toThrow("can have the same key");
    const define = (step: unknown) => () => tx.saga("x", (steps) => steps.step("a", step as never));
    expect(define(async () => {})).toThrow("such as { run, compensate }");
    expect(define({ run() {}, rollback() {} })).toThrow('unknown option "rollback"');
    expect(define({ run() {}, undo() {}, compensate() {} })).toThrow("both");
    expect(() => tx.saga("x", (steps) => steps)).toThrow("the last call of step()");
  });

  it("accepts an instance of a class, with its own fields, as a step", () => {
    class Charge {
      readonly cents = 900;
      async run(): Promise<number> {
        return this.cents;
      }
    }
    const tx = coordinator();
    expect(() => tx.saga("order", (steps) => steps.step("charge", new Charge()))).not.toThrow();
    const invalid = Object.assign(new Charge(), { timeoutMs: 0 });
    expect(() => tx.saga("other", (steps) => steps.step("charge", invalid))).toThrow("timeoutMs");
  });

  it("runs the list that its definition returns, although it has built another", async () => {
    const saga = coordinator().saga("order", (steps) => {
      const basic = steps.step("charge", { run: async () => 1 });
      return { basic, premium: basic.step("gift", { run: async () => 2 }) }["basic"];
    });
    expect(await until(saga.run("o1", 1))).toEqual({ kind: "finished", results: { charge: 1 } });
  });

  it("cannot be defined with a second pivot", () => {
    expect(() => release("charge! mail!")).toThrow('"mail" is a second pivot');
  });

  it.each(["step", "store"])("stays open when its %s fails after stop()", async (failing) => {
    const store = records.decisions();
    let isDown = false;
    const { tx, saga, run } = release(TRIP, {
      decide: (...call) => (isDown ? fail("down")() : store.decide(...call)),
    });
    bodies["mail"] = failing === "step" ? fail("down") : slow(11_000);
    const thrown = saga.run("t1", undefined).catch((error: unknown) => error);
    await until(tx.stop());
    isDown = failing === "store";
    expect(await until(thrown)).toMatchObject({ code: "unavailable", cause: { message: "down" } });
    expect(await tx.openSagas()).toMatchObject([{ step: "mail" }]);

    isDown = false;
    bodies["mail"] = () => (delete bodies["mail"], fail("down")());
    await tx.start();
    expect(await run()).toMatchObject({ kind: "finished" });
    await until(tx.stop());
  });

  it("passes its input to a step, and the step's result to its undo", async () => {
    const tx = coordinator();
    const define = (steps: SagaSteps<{ to: string }>) =>
      steps
        .step("hotel", {
          run: async ({ input }) => ({ room: input.to.length }),
          undo: async ({ result, results }) => {
            calls.push(`${result?.room} ${results.hotel?.room}`);
          },
        })
        .step("mail", {
          run: async ({ results }) =>
            Promise.reject<void>(new StepRefusedError(`${results.hotel.room}`)),
        });
    await tx.saga("inferred", define).run("t1", { to: "Rome" });
    expect(calls).toEqual(["4 4"]);
  });
});

describe("a step without a compensation that is not the pivot", () => {
  const done = { run: async () => {} };
  const reversible = { ...done, compensate: async () => {} };
  const runBefore = (rest: (steps: SagaSteps<unknown>) => SagaSteps<unknown>, error: Error) => {
    const errors = [error];
    const check = { run: async () => errors.length > 0 && Promise.reject(errors.pop()) };
    const saga = coordinator().saga("order", (steps) => rest(steps.step("check", check)));
    return until(saga.run("o1", 1));
  };

  it.each<(steps: SagaSteps<unknown>) => SagaSteps<unknown>>([
    (steps) => steps.pivot("charge", done),
    (steps) => steps.step("log", done).step("hotel", reversible),
  ])("fails on any error but a timeout if the saga can be undone after it (%#)", async (rest) => {
    expect(await runBefore(rest, new Error("bad address"))).toMatchObject({ kind: "undone" });
    records = new SagaRecords(clock);
    const timeout = Object.assign(new Error("too slow"), { code: "timeout" });
    expect(await runBefore(rest, timeout)).toMatchObject({ kind: "finished" });
  });

  it("is retried if no pivot and no compensation follows it", async () => {
    const outcome = await runBefore((steps) => steps.step("mail", done), new Error("no response"));
    expect(outcome).toMatchObject({ kind: "finished" });
  });
});

describe("a pivot without a compensation", () => {
  const error = (fields: object) => Object.assign(new Error("no"), fields);
  const cyclic = error({});
  cyclic.cause = cyclic;

  it.each([
    new TypeError("fetch failed"),
    new DOMException("too slow", "TimeoutError"),
    new SyntaxError("Unexpected token '<'"),
    new Error("Command timed out"),
    cyclic,
    undefined,
    new TransactionsError("unavailable", "down"),
    error({ cause: error({ cause: error({ code: "ECONNRESET" }) }) }),
    new AggregateError([error({}), error({ code: "ECONNREFUSED" })]),
    error({ status: 504 }),
    error({ response: { status: 502 } }),
  ])("is retried with the same key after an error that hides its effect (%#)", async (thrown) => {
    const seen: string[] = [];
    bodies["charge"] = ({ key }) => (seen.push(key) < 3 ? Promise.reject(thrown) : "paid");
    expect(await release().run()).toMatchObject({ kind: "finished" });
    expect(seen).toEqual(Array(3).fill(seen[0]));
  });

  it.each([error({ status: 402 }), new StepRefusedError("declined")])(
    "fails with a stated refusal, also in a retry (%#)",
    async (thrown) => {
      const errors = [error({ code: "EPIPE" }), thrown];
      bodies["charge"] = () => Promise.reject(errors.shift());
      expect(await release().run()).toMatchObject({ kind: "undone", reason: thrown.message });
      expect(calls).toEqual(["hotel", "flight", "charge", "charge", "-flight", "-hotel"]);
    },
  );
});

describe("a saga's values", () => {
  it("are the same in a first and in a resumed run", async () => {
    const value = { at: new Date(0), counts: new Map([[7, 2n]]), text: "\0", none: undefined };
    const seen: unknown[] = [];
    bodies["hotel"] = ({ input }) => ((input.changed = true), value);
    const crash = new AbortController();
    bodies["flight"] = ({ input, results }) => (seen.push(input, results.hotel), crash.abort());
    const first = release().saga.run("t1", value, { signal: crash.signal });
    await expect(first).rejects.toThrow("aborted");
    expect(await release().run()).toMatchObject({ results: { hotel: value } });
    expect(seen).toStrictEqual([value, value, value, value]);
  });

  it("are rejected before any step runs if the input cannot be stored", async () => {
    await expect(release().run("t1", { done() {} })).rejects.toThrow("value.done is a function");
    expect([...calls, ...keys()]).toEqual([]);
  });

  it("reach a compensation although a part of the result has lost its data", async () => {
    let seen: unknown;
    bodies["hotel"] = () => ({ data: { room: 4 }, response: new Response() });
    bodies["flight"] = fail("full");
    bodies["-hotel"] = ({ results }) => (seen = results.hotel.data);
    await release().run();
    expect(seen).toEqual({ room: 4 });
    expect(warnings).toEqual([expect.stringContaining("value.response is an instance of")]);
  });

  it.each(["hotel", "charge", "mail"])("do not repeat %s if it returns a cycle", async (step) => {
    const cycle: unknown[] = [];
    cycle.push(cycle);
    bodies[step] = () => cycle;
    for (const outcome of [await release().run(), await release().run()]) {
      expect(() => outcome.kind === "finished" && outcome.results[step as never]).toThrow(
        "value[0] is a circular reference",
      );
    }
    expect(calls).toHaveLength(4);
    expect(warnings).toEqual([expect.stringContaining("The step counts as done")]);
  });

  it("leave the saga stuck if a step after the pivot reads a result that was lost", async () => {
    bodies["charge"] = () => ({ refund() {} });
    bodies["mail"] = ({ results }) => results.charge;
    const { tx, run } = release();
    await expect(run()).rejects.toMatchObject({ code: "saga-stuck" });
    await tx.start();
    await advance(10 * OVERDUE_MS);
    expect(calls).toHaveLength(4);
    expect(await tx.openSagas()).toMatchObject([{ state: "stuck", step: "mail" }]);
    delete bodies["mail"];
    expect(await tx.resolveSaga(T1, "retry")).toMatchObject({ kind: "finished" });
    await tx.stop();
  });

  it("do not repeat a step whose result is too large for the store", async () => {
    const store = records.decisions();
    const tooLarge = new TransactionsError("invalid-option", "too large");
    bodies["hotel"] = () => "x".repeat(50_000);
    const { run } = release(TRIP, {
      decide: (all, text) =>
        text.length > 40_000 ? Promise.reject(tooLarge) : store.decide(all, text),
    });
    expect(await run()).toMatchObject({ kind: "finished" });
    expect(calls).toHaveLength(4);
    await expect(run("t2", "x".repeat(50_000))).rejects.toBe(tooLarge);
  });
});

describe("the code of a step's error", () => {
  it.each([
    ["sold-out", "sold-out"],
    [14, undefined],
    ["x".repeat(201), undefined],
  ])(
    "is in the outcome and in its repetition, if it is a short string (%#)",
    async (code, expected) => {
      bodies["flight"] = () => Promise.reject(Object.assign(new Error("no"), { code }));
      expect((await release().run()).code).toBe(expected);
      expect((await release().run()).code).toBe(expected);
    },
  );

  it("survives a crash during the compensation", async () => {
    bodies["flight"] = () => Promise.reject(Object.assign(new Error("no"), { code: "sold-out" }));
    await crashIn("-hotel");
    expect((await release().run()).code).toBe("sold-out");
    expect(calls).toEqual(["-hotel"]);
  });
});

describe("a slow step", () => {
  it("is compensated when it ends after another process has compensated the saga", async () => {
    const store = records.decisions();
    let isCutOff = false;
    bodies["hotel"] = () => ((isCutOff = true), slow(5 * OVERDUE_MS)());
    const first = release(TRIP, {
      decide: (...all) => (isCutOff ? fail("cut off")() : store.decide(...all)),
    }).saga.run("t1", undefined);
    await advance(1);
    bodies["hotel"] = fail("in progress");
    const outcome = await release().run();
    isCutOff = false;
    expect(await until(first)).toEqual(outcome);
    expect(calls).toEqual(["hotel", "hotel", "-hotel", "-hotel"]);
  });

  it("fails at its timeout, and is compensated again when it ends", async () => {
    let signal: AbortSignal | undefined;
    bodies["hotel"] = (context) => ((signal = context.signal), slow(5_000)());
    const outcome = await release(TRIP, {}, 100).run();
    expect(outcome).toEqual({ kind: "undone", step: "hotel", reason: "timed out after 100 ms" });
    expect(signal?.aborted).toBe(true);
    await advance(6_000);
    expect(calls).toEqual(["hotel", "-hotel", "-hotel"]);
  });

  it("without a compensation is retried after its timeout", async () => {
    bodies["charge"] = () => (delete bodies["charge"], slow(5_000)());
    expect(await release(TRIP, {}, 100).run()).toMatchObject({ kind: "finished" });
    expect(calls).toEqual(["hotel", "flight", "charge", "charge", "mail"]);
    await advance(6_000);
    expect(warnings).toEqual([]);
  });

  it("without a compensation is retried if it rejects as soon as its timeout aborts it", async () => {
    bodies["charge"] = ({ signal }) => {
      delete bodies["charge"];
      return new Promise((_resolve, reject) => signal.addEventListener("abort", reject));
    };
    expect(await release(TRIP, {}, 100).run()).toMatchObject({ kind: "finished" });
    expect(calls).toEqual(["hotel", "flight", "charge", "charge", "mail"]);
  });

  it("without a compensation does not fail while a call that timed out can succeed", async () => {
    bodies["charge"] = () => ((bodies["charge"] = fail("in progress")), slow(5_000)());
    expect(await release(TRIP, {}, 100).run()).toMatchObject({ results: { charge: "slow" } });
    expect(warnings).toEqual([]);
  });

  it("costs two calls per renewal, and one per expiry in each other process", async () => {
    const store = records.decisions();
    const own = vi.spyOn(records.decisions(), "list");
    const other = vi.spyOn(records.decisions(), "list");
    const writes = { decide: vi.spyOn(store, "decide"), remove: vi.spyOn(store, "remove") };
    const holder = release(TRIP, { ...writes, list: own });
    await using first = holder.tx;
    await using second = release(TRIP, { list: other }).tx;
    await Promise.all([first.start(), second.start()]);
    bodies["hotel"] = slow(20 * OVERDUE_MS);
    await holder.run();
    const reads = (list: typeof own) => list.mock.calls.filter(([key]) => key.includes("/t1"));
    expect(reads(own)).toEqual([]);
    expect(reads(other).length).toBeLessThanOrEqual(20);
    expect(writes.decide.mock.calls.length + writes.remove.mock.calls.length).toBeLessThan(130);
  });

  it("leaves three claims, which are not renewed after the run", async () => {
    bodies["hotel"] = slow(20 * OVERDUE_MS);
    await release().run();
    const claims = keys("claims");
    await advance(5 * OVERDUE_MS);
    expect(claims).toHaveLength(3);
    expect(keys("claims")).toEqual(claims);
  });
});

describe("a saga resumed by changed code", () => {
  it.each([
    ["mail", "hotel flight pay! mail", '"pay" now comes before "mail"'],
    ["mail", "hotel screen flight charge! mail", '"screen" now comes before "mail"'],
    ["flight", "flight charge! mail", '"hotel" is no longer defined'],
    ["flight", "hotel charge! flight mail", '"charge" now comes before "flight"'],
    ["flight", "hotel flight! charge mail", "the pivot has changed"],
  ])("in %s runs nothing with the steps %s, and old code finishes it", async (at, list, why) => {
    await crashIn(at);
    await expect(release(list).run()).rejects.toThrow(why);
    expect([...calls, ...keys("claims")]).toEqual([]);
    expect(await release().run()).toMatchObject({ kind: "finished" });
  });

  it.each([
    ["flight", "hotel flight charge! mail survey", ["flight", "charge", "mail"]],
    ["mail", "charge! mail", ["mail"]],
  ])("in %s runs its recorded steps with the steps %s", async (at, list, expected) => {
    await crashIn(at);
    expect(await release(list).run()).toMatchObject({ kind: "finished" });
    expect(calls).toEqual(expected);
  });

  it("without a step list is checked against its step records", async () => {
    await crashIn("mail");
    await dropStepList();
    for (const list of ["hotel flight pay! mail", "hotel screen flight charge! mail"]) {
      await expect(release(list).run()).rejects.toThrow("was removed, renamed or moved");
    }
    expect(await release().run()).toMatchObject({ kind: "finished" });
    expect(calls).toEqual(["mail"]);
  });
});

describe("an operator", () => {
  it("sees from another process which step is retried and why, and retries it", async () => {
    bodies["mail"] = fail("mailbox full");
    const running = release().saga.run("t1", undefined);
    await advance(5_000);
    const { tx } = release();
    const [open] = await tx.openSagas();
    expect(open?.explain()).toBe(
      'the saga trip "t1" started 5 s ago and is retrying at the step "mail": mailbox full',
    );
    await expect(tx.resolveSaga(T1, "compensate")).rejects.toThrow('pivot "charge" has succeeded');
    await expect(tx.resolveSaga(T1, "retry")).rejects.toThrow("failed again");
    delete bodies["mail"];
    expect(await tx.resolveSaga(T1, "retry")).toEqual(await until(running));
    expect(calls).not.toContain("-hotel");
    expect(await tx.openSagas()).toEqual([]);
  });

  it("compensates a saga that changed code cannot continue", async () => {
    await crashIn("flight");
    const { tx } = release("hotel flight pay! mail");
    expect(await tx.resolveSaga(T1, "compensate")).toMatchObject({ kind: "undone" });
    expect(calls).toEqual(["-flight", "-hotel"]);
    await expect(tx.resolveSaga(T1, "abandon")).rejects.toThrow("it is already undone");
    await expect(tx.resolveSaga({ ...T1, id: "t2" }, "abandon")).rejects.toThrow("was not found");
  });

  it("compensates a running saga, whose step is compensated again when it ends", async () => {
    bodies["hotel"] = slow(100);
    const running = release().saga.run("t1", undefined);
    await advance(1);
    expect(await release().tx.resolveSaga(T1, "compensate")).toEqual(await until(running));
    expect(calls).toEqual(["hotel", "-hotel", "-hotel"]);
  });

  it("abandons a running saga without its definition, and no further step starts", async () => {
    bodies["hotel"] = slow(100);
    const running = release().saga.run("t1", undefined);
    await advance(1);
    expect(await coordinator().resolveSaga(T1, "abandon")).toEqual({ kind: "abandoned" });
    await expect(until(running)).rejects.toMatchObject({ code: "saga-abandoned" });
    expect(calls).toEqual(["hotel"]);
  });
});

describe("recovery", () => {
  it("reports an undefined saga once, retains its records and prunes the others", async () => {
    await crashIn("flight");
    await release().run("t2");
    await using tx = coordinator();
    await tx.start();
    await advance(1.5 * KEEP_MS);
    expect(reported).toEqual([expect.stringContaining("this process does not define it")]);
    expect(await tx.openSagas()).toMatchObject([{ ...T1, state: "stuck", step: "flight" }]);
    expect(keys()).toEqual(["travel/saga/open/trip/t1", "travel/saga/steps/trip/t1/hotel"]);
  });

  it("prunes ended sagas, however many old ones are open", async () => {
    await release().run("ended");
    const store = records.decisions();
    const open = Array.from({ length: 1_500 }, (_, n) => `travel/saga/open/trip/${n}`);
    await store.decide(open, encodeValue({ owner: "crashed" }, "an open record"));
    await clock.advance(2 * KEEP_MS);
    // The sagas have no other records, and each listing would scan the whole store.
    const list = async (prefix: string) => (prefix.endsWith("/open/") ? store.list(prefix) : []);
    await using tx = coordinator({ list });
    await tx.start();
    await advance(50);
    expect(keys()).toEqual(open);
  });

  it("closes a saga whose process crashed after recording the end", async () => {
    await release(TRIP, { remove: () => new Promise(() => {}) }).run();
    expect(keys("open")).toHaveLength(1);
    await using tx = release().tx;
    await tx.start();
    await advance(2 * OVERDUE_MS);
    expect(keys("open")).toEqual([]);
  });

  it("runs 32 sagas concurrently, and is not blocked by sagas that keep failing", async () => {
    for (let n = 0; n < 40; n++) await crashIn("mail", `t${n}`);
    bodies["mail"] = () => slow(2_000)().then(fail("mailbox full"));
    const { tx } = release();
    await tx.start();
    await advance(2_500);
    expect(calls).toHaveLength(32);
    await advance(2_000);
    const states = (await tx.openSagas()).map(({ state }) => state);
    expect(states).not.toContain("waiting");
    await until(tx.stop());
  });

  it("records the step in flight when it stops, and starts no other", async () => {
    await crashIn("hotel");
    bodies["hotel"] = slow(3_000);
    const { tx } = release();
    await tx.start();
    await advance(2_000);
    await until(tx.stop());
    expect(calls).toEqual(["hotel"]);
    expect(await tx.openSagas()).toMatchObject([{ step: "flight" }]);
  });

  it("is left to do the work when the store fails for 15 minutes", async () => {
    const running = release(TRIP, { find: fail("down") }).saga.run("t1", undefined);
    const thrown = running.catch((error: unknown) => error);
    await advance(16 * 60_000);
    expect(await thrown).toMatchObject({ code: "unavailable" });
    expect(await release().tx.openSagas()).toMatchObject([{ state: "waiting" }]);
  });
});

describe("a planned end", () => {
  const untilAborted = ({ signal }) =>
    new Promise((_resolve, reject) => signal.addEventListener("abort", reject));

  /** Aborts "t1" in its second step. The clock does not move, so no claim expires. */
  async function abortInFlight(changes: Partial<Decisions> = {}) {
    const { tx, saga } = release(TRIP, changes);
    const abort = new AbortController();
    bodies["flight"] = untilAborted;
    const running = saga.run("t1", undefined, { signal: abort.signal });
    await setImmediate();
    abort.abort();
    await expect(running).rejects.toThrow("aborted");
    await setImmediate();
    delete bodies["flight"];
    return tx;
  }

  it("lets the next run continue without waiting", async () => {
    const tx = await abortInFlight();
    expect(await tx.openSagas()).toMatchObject([{ state: "waiting", step: "flight" }]);
    expect(await release().saga.run("t1", undefined)).toMatchObject({ kind: "finished" });
    expect(calls).toEqual(["hotel", "flight", "flight", "charge", "mail"]);
    expect(keys("released")).toEqual([]);
  });

  it("lets a process that starts resume the saga, unless it does not define it", async () => {
    await abortInFlight();
    await using other = coordinator();
    await other.start();
    await advance(0);
    expect(keys("open")).toHaveLength(1);
    await using successor = release().tx;
    await successor.start();
    await advance(0);
    expect([...keys("open"), ...reported]).toEqual([]);
  });

  it("does not release the claim while the aborted step is still running", async () => {
    const abort = new AbortController();
    bodies["flight"] = slow(OVERDUE_MS / 2);
    release()
      .saga.run("t1", undefined, { signal: abort.signal })
      .catch(() => {});
    await advance(0);
    abort.abort();
    await advance(OVERDUE_MS / 4);
    expect(await coordinator().openSagas()).toMatchObject([{ state: "running" }]);
    await advance(OVERDUE_MS / 2);
    expect(await release().tx.openSagas()).toMatchObject([{ state: "waiting" }]);
  });

  it("leaves the claim to expire if the release fails", async () => {
    const store = records.decisions();
    const tx = await abortInFlight({
      decide: (written, text) =>
        text === "released" ? fail("down")() : store.decide(written, text),
    });
    expect(reported).toEqual([]);
    expect(await tx.openSagas()).toMatchObject([{ state: "running" }]);
    expect(await release().run()).toMatchObject({ kind: "finished" });
  });

  it("waits one second for a release that hangs, and reports it", async () => {
    const store = records.decisions();
    const tx = await abortInFlight({
      decide: (written, text) =>
        text === "released" ? new Promise(() => {}) : store.decide(written, text),
    });
    const stopped = tx.stop();
    await advance(1_100);
    await stopped;
    expect(warnings).toEqual([expect.stringContaining("sagas: 1")]);
  });

  it("waits for releases as long as they make progress", async () => {
    const store = records.decisions();
    let delayMs = 0;
    const { tx, saga } = release(TRIP, {
      async decide(written, text) {
        if (text === "released") await slow((delayMs += 700))();
        return store.decide(written, text);
      },
    });
    const abort = new AbortController();
    bodies["flight"] = untilAborted;
    for (const id of "abcde") saga.run(id, undefined, { signal: abort.signal }).catch(() => {});
    await advance(0);
    abort.abort();
    await until(tx.stop());
    expect([keys("released").length, warnings]).toEqual([5, []]);
  });

  it("does not warn of a transaction that starts during a quick stop", async () => {
    const tx = coordinator();
    void tx.run(slow(100));
    const stopped = tx.stop();
    void tx.run(slow(5_000));
    await until(stopped);
    expect(warnings).toEqual([]);
  });

  it("names the option if a step outlasts stop(), and keeps its claim", async () => {
    const { tx, saga } = release();
    bodies["flight"] = slow(60_000);
    const running = saga.run("t1", undefined);
    await advance(0);
    await until(tx.stop());
    expect(warnings).toEqual([expect.stringMatching(/sagas: 1\).*callTimeoutMs, which is 10000/)]);
    expect(await tx.openSagas()).toMatchObject([{ state: "running" }]);
    expect(await until(running)).toMatchObject({ kind: "finished" });
  });
});

describe("a step that crashes its process", () => {
  const hang = () => new Promise<never>(() => {});

  /** Starts a process. After `kill`, none of its calls reaches the store. */
  async function boot() {
    let isDead = false;
    const store = records.decisions(async (call) => (isDead ? hang() : call()));
    const started = release(TRIP, store);
    await started.tx.start();
    return { ...started, kill: () => void (isDead = true) };
  }

  /** Restarts a process 30 times, in which `step` is fatal for t1. Returns the number of crashes. */
  async function crashLoop(step: string, others: () => unknown = hang): Promise<number> {
    let crashes = 0;
    for (let round = 0; round < 30; round++) {
      const { kill } = await boot();
      let hasCrashed = false;
      bodies[step] = ({ key }) => {
        if (!key.split("/").includes("t1")) return others();
        crashes++;
        hasCrashed = true;
        void setImmediate().then(kill);
        return hang();
      };
      await advance(2 * OVERDUE_MS);
      if (hasCrashed) continue;
      await advance(10 * OVERDUE_MS);
      if (!hasCrashed) break;
    }
    return crashes;
  }

  it.for([
    ["hotel", "finished"],
    ["mail", "finished"],
    ["-hotel", "undone"],
  ])("leaves the saga stuck at %s until an operator retries it", async ([step = "", kind]) => {
    if (kind === "undone") bodies["flight"] = fail("full");
    await crashIn(step);
    expect(await crashLoop(step)).toBe(MAX_CRASHED_TAKEOVERS);
    const { tx, run } = release();
    const lastError = expect.stringContaining("processes in a row crashed");
    expect(await tx.openSagas()).toMatchObject([
      { state: "stuck", step: step.replace("-", ""), lastError },
    ]);
    expect(reported).toContainEqual(lastError);
    await expect(run()).rejects.toMatchObject({ code: "saga-stuck" });
    delete bodies[step];
    expect(await until(tx.resolveSaga(T1, "retry"))).toMatchObject({ kind });
    expect(keys("resumed")).toEqual([]);
  });

  it("is limited in a saga of an earlier version, which an operator can compensate", async () => {
    await crashIn("flight");
    await dropStepList();
    expect(await crashLoop("flight")).toBe(MAX_CRASHED_TAKEOVERS);
    expect(await until(release().tx.resolveSaga(T1, "compensate"))).toMatchObject({
      kind: "undone",
    });
  });

  it("does not strand the slow sagas that crash with it", async () => {
    for (const id of ["t0", "t1", "t2", "t3"]) await crashIn("flight", id);
    expect(await crashLoop("flight", slow(3 * OVERDUE_MS))).toBe(MAX_CRASHED_TAKEOVERS);
    await advance(20 * OVERDUE_MS);
    expect(await release().tx.openSagas()).toMatchObject([{ id: "t1", state: "stuck" }]);
  });

  it("is limited if the application stops gracefully after the uncaught exception", async () => {
    await crashIn("flight");
    bodies["flight"] = hang;
    for (let round = 0; round < MAX_CRASHED_TAKEOVERS + 2; round++) {
      const { tx, kill } = await boot();
      await advance(2 * OVERDUE_MS);
      process.emit("uncaughtExceptionMonitor", new Error("crash"), "uncaughtException");
      await until(tx.stop());
      kill();
    }
    expect(calls).toHaveLength(MAX_CRASHED_TAKEOVERS);
  });

  it.for([
    ["graceful stops", hang, 2 * OVERDUE_MS, true],
    ["kills during its retries", fail("down"), 3 * OVERDUE_MS, false],
    ["kills that are minutes apart", hang, 11 * 60_000, false],
  ] as const)("is not assumed after any number of %s", async ([, body, lifetimeMs, stops]) => {
    await crashIn("mail");
    bodies["mail"] = body;
    for (let round = 0; round < MAX_CRASHED_TAKEOVERS + 2; round++) {
      const { tx, kill } = await boot();
      await advance(lifetimeMs);
      if (stops) await until(tx.stop());
      kill();
    }
    delete bodies["mail"];
    expect(await release().run()).toMatchObject({ kind: "finished" });
  });
});

it("a pivot is retried after a plain error, and undoes its saga by a stated refusal", async () => {
  const errors = [new Error("timed out"), new StepRefusedError("declined", { code: "no-funds" })];
  bodies["charge"] = () => Promise.reject(errors.shift());
  const outcome = await release().run();
  expect(outcome).toMatchObject({ kind: "undone", reason: "declined", code: "no-funds" });
  expect(calls).toEqual(["hotel", "flight", "charge", "charge", "-flight", "-hotel"]);
  expect(reported).toEqual([expect.stringMatching(/retried: timed out.*StepRefusedError/)]);
});

describe("a pivot that gets 401 or 409", () => {
  const respond = (...statuses: number[]) => {
    bodies["charge"] = async () => {
      const status = statuses.length > 1 ? statuses.shift() : statuses[0];
      if (status !== 200) throw Object.assign(new Error(`status ${status}`), { status });
    };
  };

  it.each([
    [[409, 200], "undone"],
    [[504, 409, 409, 200], "finished"],
    [[504, ...Array(40).fill(409), 200], "finished"],
    [[504, 409, 402], "undone"],
    [[401, 200], "undone"],
    [[504, 401, 200], "finished"],
  ])("with the responses %j ends as %s", async (statuses, kind) => {
    respond(...statuses);
    expect(await release().run()).toMatchObject({ kind });
  });

  it("is retried after a takeover, because the first request may still be running", async () => {
    await crashIn("charge");
    respond(409, 200);
    expect(await release().run()).toMatchObject({ kind: "finished" });
  });
});
