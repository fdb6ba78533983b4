import { spawnSync } from "node:child_process";
import { systemClock } from "@quorate/runtime";
import { describe, expect, test } from "vitest";
import { ByteReader } from "../src/core/byte-reader.ts";
import { ByteWriter } from "../src/core/byte-writer.ts";
import { Allowance } from "../src/replicate/actions/allowance.ts";
import { insert, OverflowError } from "../src/replicate/state/engine-limits.ts";
import { FrozenState } from "../src/replicate/state/frozen-state.ts";
import { measureInSlices } from "../src/replicate/state/in-slices.ts";
import { PendingState } from "../src/replicate/state/pending-state.ts";
import { runAction } from "../src/replicate/state/run-action.ts";
import { encodeValue, StateDecoder } from "../src/replicate/state/state-codec.ts";
import { measure, Size, sizeOfState, StateSize } from "../src/replicate/state/state-size.ts";
import { Transaction } from "../src/replicate/state/transaction.ts";
import { deepCopy, ValueCopier } from "../src/replicate/state/value-copier.ts";
import { applyWrites } from "../src/replicate/state/write-decoder.ts";
import { applyAction } from "./plain-calls.ts";
import { changeRandomly, describeGraph, integersOf, objectsOf } from "./random-action.ts";

const FIRST_SEED = 1_000 * Number(process.env["QUORATE_SEED"] ?? 1);

const pairOf = ({ bytes, objects }) => [bytes, objects];
const scanned = (state) => pairOf(measure(deepCopy(state)));

function decoded(value) {
  const decoder = new StateDecoder(new StateSize());
  decoder.add(encodeValue(value));
  return decoder.finish();
}

/** Runs the actions as one round, applies it, and returns their results. */
function applyRound(state, actions, admit, maxBytes = Infinity) {
  const output = { writer: new ByteWriter(), maxBytes };
  const results = PendingState.over(state, (pending) =>
    actions.map((action) => runAction(new Transaction(pending), action, output, undefined, admit)),
  );
  const reader = new ByteReader(output.writer.finish());
  for (const { hasWrites } of results) if (hasWrites) applyWrites(reader, state);
  return results;
}

test("the size that a round predicts is the one that replicas record, and that a scan finds", async () => {
  let exactRounds = 0;
  for (let seed = FIRST_SEED; seed < FIRST_SEED + 80; seed++) {
    const below = integersOf(seed);
    const table = Object.fromEntries(Array.from({ length: 15 }, (_, at) => [`k${at}`, at]));
    let state = decoded({ a: new Map([[1, { k: 1 }]]), b: [{}, "x", {}], c: new Set([1]), table });
    for (let round = 0; round < 12; round++) {
      const size = sizeOfState(state);
      const predicted = new Size().add(size);
      const seeds = Array.from({ length: 1 + below(3) }, () => below(2 ** 30));
      const actions = seeds.map((n) => (view) => changeRandomly(view, n));
      applyRound(state, actions, (growth) => predicted.add(growth));
      expect(pairOf(predicted), `prediction in ${seed}`).toEqual(pairOf(size));
      expect(size.bytes, `lower bound in ${seed}`).toBeGreaterThanOrEqual(scanned(state)[0]);
      if (size.needsScan) await measureInSlices(systemClock, state, new FrozenState());
      else exactRounds++;
      expect(pairOf(size), `size in ${seed}`).toEqual(scanned(state));
      expect(size.objects).toBe(objectsOf(state).size);
      if (below(4) === 0) state = decoded(state);
    }
  }
  expect(exactRounds).toBeGreaterThan(250);
});

test("objects that are shared or moved need no scan to be counted once, and to be released", () => {
  for (let seed = FIRST_SEED; seed < FIRST_SEED + 30; seed++) {
    const below = integersOf(seed);
    const state = decoded({ byId: new Map(), list: [], table: {} });
    const change = (view) => {
      const id = below(30);
      const user = view.byId.get(id) ?? { id, tags: ["é", "中".repeat(id)], at: new Date(id) };
      [
        () => view.byId.set(id, user),
        () => view.list.push(user),
        () => (view.table[`u${id}`] = { ...user }),
        () => view.byId.delete(id),
        () => delete view.table[`u${id}`],
        () => (view.list = view.list.filter((one) => one.id !== id)),
        () => view.list.sort((a, b) => a.id - b.id),
        () => below(9) === 0 && (view.byId = new Map()),
      ][below(8)]();
    };
    for (let round = 0; round < 40; round++) {
      applyRound(state, [change, change, (view) => [change(view), change(view)]]);
      expect(pairOf(sizeOfState(state)), `seed ${seed}`).toEqual(scanned(state));
    }
  }
});

test("a scan gives the right size although calls continue during it", async () => {
  const ring = () => ((node) => Object.assign(node, { self: node }))({});
  const state = decoded({ rows: Array.from({ length: 60_000 }, () => ({ n: 1 })), ring: ring() });
  applyAction(state, (view) => void delete view.ring);
  const frozen = new FrozenState();
  const scan = measureInSlices(systemClock, state, frozen);
  const onTouch = (object) => frozen.preserve(object);
  applyAction(state, (view) => void (view.rows[0].more = view.rows.splice(1, 9, "x")[0]), {
    onTouch,
  });
  await scan;
  expect(pairOf(sizeOfState(state))).toEqual(scanned(state));
});

test("records with a few integer keys fit into a heap of about their measured size", () => {
  const program = `
    import { setProperty } from "${new URL("../src/replicate/state/value-kind.ts", import.meta.url).href}";
    const carts = Array.from({ length: 20_000 }, () => ({}));
    for (const cart of carts) for (const key of ["3", "950", "1800"]) setProperty(cart, key, 1);
    console.log(JSON.stringify(carts.at(-1)));`;
  const args = ["--max-old-space-size=48", "--input-type=module", "-e", program];
  expect(String(spawnSync(process.execPath, args).stdout)).toBe('{"3":1,"950":1,"1800":1}\n');
});

describe("a state beyond its quota", () => {
  const full = () =>
    decoded({ count: 0, open: new Map([[1, { text: "abc" }]]), done: new Map(), list: [{}, {}] });
  const run = (state, action) => {
    const allowance = new Allowance(new Size().add(sizeOfState(state)), { bytes: 1, member: "a" });
    return applyRound(state, [action], (growth) => allowance.admit(growth))[0];
  };

  test.each([
    ["counts", (s) => (s.count += 2 ** 40 + 0.5)],
    ["deletes", (s) => s.open.delete(1)],
    ["moves an entry", (s) => s.done.set(1, s.open.get(1)) && s.open.delete(1)],
    ["replaces a record", (s) => s.open.set(1, { ...s.open.get(1), text: "def" })],
    ["filters an array", (s) => (s.list = s.list.filter((_, at) => at > 0))],
    ["rotates an array", (s) => s.list.push({}) && s.list.shift()],
  ])("serves a call that %s", (_, action) => {
    expect(run(full(), action)).toMatchObject({ threw: false, hasWrites: true });
  });

  test.each([
    ["an element", (s) => s.list.push(1)],
    ["text", (s) => (s.open.get(1).text += "more than fits")],
    ["more than it deletes", (s) => s.open.delete(1) && s.done.set(1, new Uint8Array(999))],
  ])("refuses a call that adds %s, without any effect", (_, action) => {
    const state = full();
    expect(run(state, action).value).toMatchObject({ code: "no-space" });
    expect(describeGraph(state)).toBe(describeGraph(full()));
  });
});

describe("the limits of V8", () => {
  /** Reports `extra` more members than it has. */
  const inflated = (extra, members = [1]) =>
    Object.defineProperty(new Set(members), "size", {
      get() {
        return extra + [...this].length;
      },
    });

  test("a call cannot grow a Set beyond its limit, but can replace a member", () => {
    const state = { ids: inflated(16_000_000 - 1) };
    expect(applyAction(state, (s) => void s.ids.add(2)).value).toMatchObject({ code: "too-large" });
    expect(applyAction(state, (s) => void (s.ids.add(2), s.ids.delete(1))).threw).toBe(false);
  });

  test("logged writes that overflow a Set change nothing", () => {
    const { writes } = applyAction({ n: 0, ids: new Set([1]) }, (s) => void s.ids.add(++s.n + 1));
    const state = { n: 0, ids: inflated(2 ** 24 - 1) };
    expect(() => applyWrites(new ByteReader(writes), state)).toThrow(OverflowError);
    expect([state.n, ...state.ids]).toEqual([0, 1]);
  });

  test("a Map whose table is full of deleted entries is rebuilt in its order", () => {
    const map = new Map([
      [2, "b"],
      [1, "a"],
    ]);
    map.set = () => {
      delete map.set;
      throw new RangeError("Map maximum size exceeded");
    };
    insert(map, 0, "c");
    expect([...map].join()).toBe("2,b,1,a,0,c");
  });

  test("a call cannot add to 16 million objects", () => {
    const used = Object.assign(new Size(), { objects: 16_000_000 });
    const allowance = new Allowance(used, { bytes: Infinity, member: "a" });
    const actions = [(s) => (s.b = {}), (s) => (s.a = {})];
    const results = applyRound({ a: {} }, actions, (growth) => allowance.admit(growth));
    expect(results.map(({ value }) => value?.code)).toEqual(["too-large", undefined]);
  });

  test("a byte array beyond a limit is refused before it is copied", () => {
    const huge = Object.defineProperty(new Uint8Array(1), "length", { value: 300e6 });
    const copier = new ValueCopier({ limit: { bytes: 1e6, name: "the limit" } });
    expect(() => copier.copy([huge], "arguments")).toThrow("arguments[0] takes the call past");
    const [{ value }] = applyRound({}, [(s) => (s.file = huge)], undefined, 1e6);
    expect(value).toMatchObject({ code: "too-large" });
  });
});
