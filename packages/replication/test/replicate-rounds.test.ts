// All replicas share one decoder, so only a comparison with plain objects can find a bug in it.
import { describe, expect, test } from "vitest";
import { toProgram } from "../src/replicate/definition/definition.ts";
import { encodeEntry } from "../src/replicate/entries/entry.ts";
import { Replica } from "../src/replicate/replica/replica.ts";
import { runQuery } from "../src/replicate/state/run-action.ts";
import { runRound } from "../src/replicate/rounds/run-round.ts";
import { splitResults, unwrap } from "../src/replicate/entries/sent-results.ts";
import { decodeValue, encodeValue } from "../src/replicate/state/state-codec.ts";
import { deepCopy } from "../src/replicate/state/value-copier.ts";
import { Submission } from "../src/replicate/rounds/submission.ts";
import { applyAction } from "./plain-calls.ts";
import { changeRandomly, describeGraph, integersOf, objectsOf } from "./random-action.ts";

const FIRST_SEED = 1_000 * Number(process.env["QUORATE_SEED"] ?? 1);
const STILL = { now: () => 0 };

/** Replicas of one program, and the log that they apply. */
function createReplicas(definition, count = 1) {
  const program = toProgram(definition);
  const replicas = Array.from({ length: count }, () => new Replica(program, "node"));
  let [index, sequence] = [0, 0];
  const commit = (...entries) => {
    const committed = entries.map((entry) => ({ index: ++index, command: encodeEntry(entry) }));
    for (const replica of replicas) replica.apply(committed);
    return committed;
  };
  commit(
    { kind: "begin", id: "t" },
    { kind: "part", id: "t", part: 0, frame: 0, bytes: encodeValue(definition.state) },
    { kind: "install", id: "t", parts: 1, version: 1, declared: Object.keys(definition.state) },
  );
  const submit = (calls, timeMs = 1) =>
    new Submission({
      kind: "batch",
      caller: "client/",
      sequence: ++sequence,
      version: 1,
      timeMs,
      calls,
    });
  const run = (submissions, replica = replicas[0], clock = STILL) =>
    runRound(program, replica, submissions, clock).round;
  return { replicas, commit, submit, run };
}

const resultsOf = (round) =>
  round.batches.flatMap(({ results }) => splitResults(results).map((sent) => decodeValue(sent)));

test.for(Array.from({ length: 8 }, (_, at) => FIRST_SEED + 10 * at))(
  "replicas match plain objects in values, identity and order, from seed %i",
  async (firstSeed) => {
    for (let seed = firstSeed; seed < firstSeed + 10; seed++) {
      const below = integersOf(seed);
      let model = {
        a: new Map([
          [1, { k: 1 }],
          ["a", [1, 2, 3]],
        ]),
        b: [{}, {}, 3, "x", {}, 5],
        c: new Set([1, 2]),
        d: { e: new Date(5) },
      };
      const actions = { change: changeRandomly };
      const { replicas, commit, submit, run } = createReplicas({ state: model, actions }, 3);
      const prepare = () => {
        const seeds = Array.from({ length: 1 + below(3) }, () =>
          Array.from({ length: 1 + below(4) }, () => below(2 ** 30)),
        );
        const runner = replicas[below(3)];
        const round = run(
          seeds.map((batch) => submit(batch.map((n) => ["change", [n]]))),
          runner,
        );
        expect(describeGraph(runner.state), `uncommitted in ${seed}`).toBe(describeGraph(model));
        return { round, seeds: seeds.flat() };
      };
      for (let count = 0; count < 20; count++) {
        const overtaken = below(4) === 0 ? [prepare().round] : [];
        const { round, seeds } = prepare();
        const snapshot = below(5) === 0 && replicas[0].snapshot();
        for (const [at, sent] of resultsOf(round).entries()) {
          const before = deepCopy(model);
          let expected;
          try {
            const result = changeRandomly(model, seeds[at]);
            deepCopy(model);
            expected = describeGraph(result);
          } catch (error) {
            if (!/planned|cannot be replicated/.test(error.message)) throw error;
            model = before;
          }
          const actual = sent.kind === "returned" ? describeGraph(sent.value) : undefined;
          expect(actual, `result in ${seed}: ${sent.message}`).toBe(expected);
        }
        const committed = commit(round, ...overtaken);
        // The snapshot is read only now, after the round has changed the state.
        if (snapshot) await replicas[2].restore(snapshot).then(() => replicas[2].apply(committed));
        const states = replicas.map(({ state }) => describeGraph(state));
        expect(states, `state in ${seed}`).toEqual(Array(3).fill(describeGraph(model)));
        const seen = runQuery(replicas[1].state, (state) => objectsOf(state).size);
        expect(seen, `objects of a query in ${seed}`).toBe(objectsOf(model).size);
        const all = runQuery(replicas[1].state, (state) => [...objectsOf(state)].toReversed());
        expect(describeGraph(all), `result of a query in ${seed}`).toBe(
          describeGraph([...objectsOf(model)].toReversed()),
        );
      }
    }
  },
);

describe("a round", () => {
  const counter = { state: { n: 0 }, actions: { add: (state) => ++state.n } };
  const ADD = [["add", []]];

  test("leaves out a batch that it or an earlier round has run", () => {
    const { replicas, commit, submit, run } = createReplicas(counter);
    const [first, second] = [submit(ADD), submit(ADD)];
    commit(run([first, first]));
    commit(run([first, second, second]));
    expect(replicas[0].state.n).toBe(2);
  });

  test.each([
    ["a hold", [{ kind: "hold", by: "other", forMs: 1 }]],
    ["a new property", [{ kind: "declare", version: 1, properties: { m: 0 } }]],
    ["the beginning of a transfer", [{ kind: "begin", id: "u" }]],
    [
      "an aborted transfer",
      [
        { kind: "begin", id: "u" },
        { kind: "abort", id: "u" },
      ],
    ],
  ])("is skipped after %s", (_, entries) => {
    const { replicas, commit, submit, run } = createReplicas(counter);
    commit(...entries, run([submit(ADD)]));
    expect([replicas[0].state.n, replicas[0].lastSequenceOf("client/")]).toEqual([0, 0]);
  });

  test("takes no further batch after 100 ms or 4 MiB", () => {
    const { replicas, submit, run } = createReplicas(counter);
    let nowMs = 0;
    const slow = { now: () => (nowMs += 60) };
    expect(
      run(
        [1, 2, 3, 4].map(() => submit(ADD)),
        replicas[0],
        slow,
      ).batches,
    ).toHaveLength(2);
    const large = [1, 2, 3].map(() => submit([["add", [new Uint8Array(3e6)]]]));
    expect(run(large).batches).toHaveLength(2);
  });

  test("is applied at its last piece, unless one is missing or belongs to another", async () => {
    const { replicas, commit, submit, run } = createReplicas(counter);
    const whole = encodeEntry(run([submit(ADD)]));
    const pieces = (id) =>
      [whole.subarray(0, 9), whole.subarray(9, 20), whole.subarray(20)].map((bytes, piece) => {
        return { kind: "piece", id, piece, pieces: 3, bytes };
      });
    const [a, b] = [pieces("a"), pieces("b")];
    commit(a[0], a[2], a[0], b[0], a[1], b[1], a[2], b[1]);
    expect(replicas[0].state.n).toBe(0);
    await replicas[0].restore(replicas[0].snapshot());
    commit(b[2]);
    expect(replicas[0].state.n).toBe(1);
  });

  test("ends the first of two holds, which only a hold that names it replaces", () => {
    const { replicas, commit, run } = createReplicas(counter);
    const hold = (by, replaces) => ({ kind: "hold", by, forMs: 1, replaces });
    const [{ index }] = commit(hold("a"), hold("b"));
    expect(replicas[0].hold.by).toBe("a");
    commit(hold("b", index), hold("c", index));
    expect(replicas[0].hold.by).toBe("b");
    commit(run([]));
    expect(replicas[0].hold).toBeUndefined();
  });

  test("removes a timer that one call replaces and then cancels", () => {
    function plan(_state, cancels) {
      this.schedule("timer", 5, "plan");
      if (cancels) this.cancel("timer");
    }
    const { replicas, commit, submit, run } = createReplicas({ state: {}, actions: { plan } });
    const sizes = [true, false, true].map((cancels) => {
      commit(run([submit([["plan", [cancels]]])]));
      return replicas[0].timers.size;
    });
    expect(sizes).toEqual([0, 1, 0]);
  });

  test("changes timers only when it is applied, and as if each call had been committed alone", () => {
    const actions = {
      plan(_state, name, atMs, action) {
        this.schedule(name, atMs, action, name);
      },
      drop(_state, name) {
        return this.cancel(name);
      },
      ring: (state, name) => state.rung.push(name),
      fail(_state, name) {
        this.schedule("never", 0, "ring");
        throw new Error(name);
      },
    };
    const summary = ({ state, timers }) => [deepCopy(state), timers.all(), timers.due(9, 99)];
    for (let seed = FIRST_SEED; seed < FIRST_SEED + 50; seed++) {
      const below = integersOf(seed);
      const [together, alone] = [0, 1].map(() => createReplicas({ state: { rung: [] }, actions }));
      const randomCall = () => {
        const [name, action] = ["abcd"[below(4)], below(3) ? "ring" : "fail"];
        const command = below(2) ? "quorate:rerunTimer" : "quorate:discardTimer";
        const plan = ["plan", [name, below(3), action]];
        const fire = [action, [], name];
        return [plan, plan, fire, fire, fire, ["drop", [name]], [command, [name]]][below(7)];
      };
      for (let count = 0; count < 8; count++) {
        const calls = Array.from({ length: 1 + below(12) }, randomCall);
        const before = summary(together.replicas[0]);
        const round = together.run([together.submit(calls, 5)]);
        expect(summary(together.replicas[0])).toEqual(before);
        together.commit(round);
        for (const call of calls) alone.commit(alone.run([alone.submit([call], 5)]));
        expect(summary(together.replicas[0])).toEqual(summary(alone.replicas[0]));
      }
    }
  });
});

test.each([
  ["filter", (s) => (s.rows = s.rows.filter((_, at) => at !== 5_000))],
  ["filter after a push", (s) => s.rows.push(1) && (s.rows = s.rows.filter((_, at) => at > 0))],
  ["a spread", (s) => (s.rows = ["first", ...s.rows, "last"])],
  ["a page in front", (s) => (s.rows = [...Array(20).keys(), ...s.rows.slice(0, -20)])],
  ["a rotation", (s) => (s.rows = [...s.rows.slice(3_333), ...s.rows.slice(0, 3_333)])],
  ["joining two arrays", (s) => (s.both = s.rows.concat(s.page.rows.slice(3)))],
  ["an array in a new element", (s) => (s.rooms[0] = { rows: [...s.rooms[0].rows, 1] })],
  [
    "an array in a mapped element",
    (s) => (s.rooms = s.rooms.map((room) => ({ rows: room.rows.slice(1) }))),
  ],
  ["slice in a new object", (s) => (s.page = { ...s.page, rows: s.page.rows.slice(1) })],
  ["shift and push", (s) => s.rows.push(s.rows.shift())],
  ["a change of three bytes", (s) => [0, 5_000, 9_999].map((at) => s.bytes[at]++)],
  ["appending to a string", (s) => (s.text += "more")],
])("%s logs only the difference", (_, change) => {
  const rows = () => Array.from({ length: 10_000 }, (_row, n) => (n % 2 ? { n } : `row ${n}`));
  const [state, model] = [0, 1].map(() => {
    return {
      rows: rows(),
      page: { rows: rows() },
      rooms: [{ rows: rows() }],
      bytes: new Uint8Array(10_000),
      text: "x".repeat(999),
    };
  });
  expect(applyAction(state, (s) => void change(s)).writes.length).toBeLessThan(150);
  change(model);
  expect(describeGraph(state)).toBe(describeGraph(model));
});

test.each([
  ["cannot be derived from a call's ID", true, 4],
  ["repeat with an injected random source", false, 2],
])("random values %s", (_, isUnpredictable, distinct) => {
  const definition = {
    state: {},
    actions: {
      draw() {
        return [this.random(), this.randomUUID()];
      },
    },
  };
  const values = [1, 2].flatMap(() => {
    const { replicas, submit } = createReplicas(definition);
    const submissions = [submit([["draw", []]])];
    const { round } = runRound(toProgram(definition), replicas[0], submissions, STILL, {
      isUnpredictable,
    });
    return unwrap(resultsOf(round)[0]);
  });
  expect(new Set(values).size).toBe(distinct);
  expect(Math.floor(values[0])).toBe(0);
});
