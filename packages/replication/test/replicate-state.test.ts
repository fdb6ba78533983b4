// oxlint-disable unicorn/no-array-reverse -- These tests are about changing arrays in place.
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { HashedTransaction } from "../src/replicate/call-log/hashed-transaction.ts";
import { runQuery } from "../src/replicate/state/run-action.ts";
import { FrozenState } from "../src/replicate/state/frozen-state.ts";
import { encodeState, StateDecoder } from "../src/replicate/state/state-codec.ts";
import { StateSize, stateSizes } from "../src/replicate/state/state-size.ts";
import { ValueCopier } from "../src/replicate/state/value-copier.ts";
import { applyAction } from "./plain-calls.ts";

const initial = () => ({
  object: { a: { n: 1 }, b: { n: 2 }, 7: { n: 3 } },
  map: new Map(["a", "b", 7].map((key, n) => [key, { n }])),
  set: new Set(["a", "b", 7]),
  list: [{ n: 4 }, { n: 5 }, { n: 6 }],
  date: new Date(0),
  bytes: new Uint8Array(4),
});

/** Each step takes the state, a key and a small integer. What it returns is compared too. */
const RECORDED_STEPS = {
  setProperty: (s, key, n) => (s.object[key] = { n }),
  deleteProperty: (s, key) => delete s.object[key],
  changeProperty: (s, key) => s.object[key] && s.object[key].n++,
  listProperties: (s, key) => [Object.entries(s.object), key in s.object, { ...s.object }],
  defaultAndChange: (s, key, n) => ((s.object[key] ??= { n }).n += 10),
  mapSet: (s, key, n) => s.map.set(key, { n }).size,
  mapDelete: (s, key) => s.map.delete(key),
  mapChange: (s) => s.map.forEach((value) => value.n++),
  mapClear: (s) => s.map.clear(),
  mapRead: (s, key) => [s.map.has(key), s.map.get(key), [...s.map], s.map instanceof Map],
  mapReplace: (s) => void (s.map = new Map(s.map)),
  setAdd: (s, key) => s.set.add(key).size,
  setDelete: (s, key) => s.set.delete(key),
  setRead: (s, key) => [s.set.has(key), [...s.set], [...s.set.entries()]],
  push: (s, _, n) => s.list.push({ n }, { n: n + 1 }),
  pushThenChange(s, _, n) {
    const item = { n };
    s.list.push(item);
    item.n += 100;
    return s.list.includes(item);
  },
  unshift: (s, _, n) => s.list.unshift({ n }),
  pop: (s) => s.list.pop(),
  shift: (s) => s.list.shift(),
  splice: (s, _, n) => s.list.splice(n - 2, n % 3, { n }),
  truncate: (s, _, n) => (s.list.length = Math.min(n, s.list.length)),
  sort: (s) => s.list.sort((a, b) => b.n - a.n),
  reverse: (s) => s.list.reverse().length,
  filter: (s, _, n) => (s.list = s.list.filter((item) => item.n % 3 !== n % 3)),
  changeItem: (s, _, n) => s.list[n] && s.list[n].n++,
  shareItem: (s, key, n) => s.list[n] && s.map.set(key, s.list[n]).size,
  moveItem: (s, key) => s.list.length > 0 && (s.object[key] = s.list.shift()),
  wrapItem: (s, key, n) => s.list.push({ n, inner: s.map.get(key) }),
  findShared: (s, key) => s.list.indexOf(s.map.get(key)),
  changeDate: (s, _, n) => s.date.setTime(s.date.getTime() + n),
  changeBytes: (s, _, n) => s.bytes.fill(n, n % 4).length,
};
const STEPS = {
  ...RECORDED_STEPS,
  mapEvict: (s) => s.map.delete(s.map.keys().next().value),
  mapChangeWhileIterating(s, key, n) {
    const entries = s.map.entries();
    const first = entries.next().value;
    s.map.delete(key);
    return [first, s.map.set(n, { n }).size, ...entries];
  },
  search: (s, _, n) =>
    ["find", "findIndex", "some", "every"].map((name) => s.list[name]((item) => item.n > n)),
  overwrite: (s, _, n) => n < s.list.length && (s.list[n] = { n }),
  scanAndChange: (s) => [...s.list, ...s.map.values()].map((item) => (item.inner ?? item).n++),
};

const step = fc.tuple(
  fc.constantFrom(...Object.keys(STEPS)),
  fc.constantFrom("a", "b", "c", 7, 3),
  fc.integer({ min: 0, max: 5 }),
);
const actions = fc.array(fc.tuple(fc.array(step, { maxLength: 8 }), fc.boolean()), {
  maxLength: 8,
});
const run = (steps, state) => steps.map(([name, key, n]) => STEPS[name](state, key, n));

function decode(frames) {
  const decoder = new StateDecoder();
  for (const frame of frames) decoder.add(frame);
  return decoder.finish();
}

/** Unlike `toEqual`, this also compares the order of keys and which references are shared. */
const fingerprint = (value) => Buffer.concat([...encodeState(value)]).toString("hex");
const digestOf = (action, state = initial()) =>
  applyAction(state, action, { Type: HashedTransaction }).transaction.digest;

describe("an action on tracked state", () => {
  test("behaves as on plain objects, and one that throws changes nothing, not even an order", async () => {
    const property = fc.property(actions, (program) => {
      const state = initial();
      let model = initial();
      for (const [steps, throws] of program) {
        const outcome = applyAction(state, (view) => {
          const results = run(steps, view);
          if (throws) throw new Error("planned");
          return results;
        });
        const next = structuredClone(model);
        const expected = run(steps, next);
        expect(outcome.value).toEqual(throws ? new Error("planned") : expected);
        if (!throws) model = next;
        expect(fingerprint(state)).toBe(fingerprint(model));
      }
    });
    await fc.assert(property, { numRuns: 500 });
  });

  test("leaves a frozen state as it was, also between two of its frames", async () => {
    const property = fc.property(actions, actions, (earlier, later) => {
      // The padding ends the first frame in the middle of the root.
      const { object, map, ...rest } = initial();
      const state = { object, map, padding: "x".repeat(200_000), ...rest };
      const expected = Buffer.concat([...encodeState(state)]);
      const frozen = new FrozenState();
      const runAll = (program) => {
        for (const [steps] of program) {
          applyAction(state, (view) => run(steps, view), {
            onTouch: (touched) => frozen.preserve(touched),
          });
        }
      };
      runAll(earlier);
      const frames = encodeState(state, frozen);
      const first = frames.next().value;
      runAll(later);
      expect(Buffer.concat([first, ...frames]).equals(expected)).toBe(true);
    });
    await fc.assert(property, { numRuns: 200 });
  });

  test("has the same digest on a replica that was restored from a snapshot", async () => {
    const property = fc.property(actions, (program) => {
      const state = initial();
      for (const [steps] of program) {
        const restored = decode(encodeState(state));
        const action = (view) => run(steps, view);
        expect(digestOf(action, restored)).toBe(digestOf(action, state));
        expect(fingerprint(restored)).toBe(fingerprint(state));
      }
    });
    await fc.assert(property, { numRuns: 200 });
  });

  test("has another digest if a value, a key, a type or the changed object differs", () => {
    const variants = [
      () => {},
      (s) => (s.object.a.n = 9),
      (s) => (s.object.a.n = 10),
      (s) => (s.object.a.n = "9"),
      (s) => (s.object.a.n = 9n),
      (s) => (s.object.a.m = 9),
      (s) => (s.object.b.n = 9),
      (s) => (s.list[0].n = 9),
      (s) => (s.list[1].n = 9),
      (s) => (s.object.a = { deep: [new Date(1)] }),
      (s) => (s.object.a = { deep: [new Date(2)] }),
      (s) => (s.object.a = s.list[0]),
      (s) => (s.object.a = s.list[1]),
      (s) => s.map.delete("a"),
      (s) => s.map.delete("b"),
      (s) => s.list.shift(),
      (s) => s.list.pop(),
      (s) => s.date.setTime(1),
      (s) => (s.bytes[1] = 1),
      (s) => s.set.add(1).add(2),
      (s) => s.set.add(2).add(1),
      (s) => s.list.push({ deep: [1] }, { deep: [2] }),
      (s) => s.list.push({ deep: [2] }, { deep: [1] }),
    ];
    expect(new Set(variants.map((action) => digestOf(action))).size).toBe(variants.length);
  });

  // Quadratic work would take minutes at this size.
  test.each([
    ["evicts from a Map", (s) => s.map.delete(s.map.keys().next().value)],
    ["evicts after a pinned key", ({ set, set: [, second] }) => set.delete(second)],
    ["clears a Set", (s, n) => s.set.add(n).clear()],
    ["uses an array as a stack", (s, n) => s.list.push({ n }, { n }) && s.list.pop()],
  ])("%s 50,000 times in linear time", (_, change) => {
    const list = Array.from({ length: 50_000 }, (_item, n) => n);
    const state = { list: [], set: new Set(list), map: new Map(list.entries()) };
    expect(applyAction(state, (s) => list.forEach((n) => change(s, n))).threw).toBe(false);
  });

  test("inserts and restores more array items than one splice takes", () => {
    const items = Array.from({ length: 21_000 }, (_item, n) => n);
    const state = { list: ["first", "last"] };
    applyAction(state, (s) => void s.list.splice(1, 0, ...items));
    const failing = (s) => {
      s.list.splice(1, items.length);
      throw new Error("rolled back");
    };
    expect(applyAction(state, failing).threw).toBe(true);
    expect(state.list.join()).toBe(["first", ...items, "last"].join());
  });

  test("keeps the digests that are stored in existing logs", () => {
    const action = (s) =>
      run(
        Object.keys(RECORDED_STEPS).map((name) => [name, "a", 1]),
        s,
      );
    expect(digestOf(action)).toMatchInlineSnapshot(`-1493442426`);
    expect(digestOf((s) => [s.list.shift(), s.list[0].n++])).toBe(-1082799904);
  });

  test("reads only the objects that it uses, however large the state is", () => {
    const untouchable = new Proxy({}, { getPrototypeOf: () => expect.unreachable() });
    const state = { map: new Map([["other", untouchable]]), list: [untouchable], untouchable };
    stateSizes.set(state, new StateSize()); // As if it had been decoded.
    const action = (s) => [s.map.set("key", { n: 1 }).size, s.list.push({ n: 2 })];
    expect(applyAction(state, action).value).toEqual([2, 2]);
  });

  test.each([
    [
      "a class instance",
      (s) => (s.list[0].n = { at: [new URL("a:b")] }),
      '"n".at[0] is an instance of URL',
    ],
    [
      "a getter",
      (s) =>
        s.list.push({
          get total() {
            return 1;
          },
        }),
      ".total is a getter",
    ],
    ["a promise of a part of the state", async (s) => s.object, "must not be async"],
    ["a function", (s) => s.list.push(() => {}), "is a function"],
    ["an object as a key", (s) => s.set.add({}), "cannot have an object"],
    ["a property of a Map", (s) => (s.map.key = 1), "the property key"],
    ["a negative index", (s) => (s.list[-1] = 1), "the property -1"],
    ["a huge index", (s) => (s.list[1e9] = 1), "use a Map"],
    ["a huge index in a new array", (s) => ((s.seats ??= [])[2e9] = 1), "use a Map"],
    [
      "a huge length of a new array",
      (s) => s.map.set("a", { at: Array(2e9) }),
      "at is an array with a gap",
    ],
    ["a promise as its result", () => Promise.resolve(), "must not be async"],
  ])("is rolled back with an error that names %s", (_, write, message) => {
    const state = initial();
    const { threw, value } = applyAction(state, (s) => (s.list.shift(), write(s)));
    expect([threw, value.message]).toEqual([true, expect.stringContaining(message)]);
    expect(state).toEqual(initial());
  });

  test("stores the holes of a new array as undefined, and survives a huge one in its result", () => {
    const state = initial();
    applyAction(state, (s) => void ((s.seats ??= [])[20] = "ada"));
    expect([state.seats.length, 0 in state.seats]).toEqual([21, true]);
    expect(runQuery(state, () => Array(2e6))).toHaveLength(2e6);
    expect(applyAction(state, () => Array(2e9)).value.code).toBe("not-storable");
    expect(() => runQuery(state, () => Array(2e9))).toThrow("use a Map");
  });

  test("shares no object with the program, through a written value or through its result", () => {
    const state = initial();
    const defaults = Object.freeze({ tags: [] });
    const { value } = applyAction(state, (s) => ((s.object.a = defaults), s.list));
    applyAction(state, (s) => s.object.a.tags.push("x"));
    value[0].n = 99;
    expect([defaults.tags, state.object.a.tags, state.list[0].n]).toEqual([[], ["x"], 4]);
  });

  test("cannot use the state after it has returned", () => {
    let leaked;
    applyAction(initial(), (s) => void (leaked = s.object));
    expect(() => (leaked.a = 1)).toThrow("after its action or query had returned");
  });

  test("keeps an object without a prototype free of inherited names, also in a snapshot", () => {
    const state = initial();
    applyAction(state, (s) => (s.counts = Object.create(null)));
    const count = (s) => [
      "toString" in s.counts,
      (s.counts.constructor = (s.counts.constructor ?? 0) + 1),
    ];
    expect(applyAction(decode(encodeState(state)), count).value).toEqual([false, 1]);
  });

  test("can throw an error that carries a part of the state", () => {
    const fail = (s) => {
      throw Object.assign(new Error("taken", { cause: s.map }), { item: s.list[0] });
    };
    const { value } = applyAction(initial(), fail);
    expect([JSON.stringify(value), value.cause.size]).toEqual(['{"item":{"n":4}}', 3]);
  });

  test("stores __proto__ as an ordinary key", () => {
    const state = initial();
    applyAction(state, (s) => ((s.object["__proto__"] ??= {}).n = 1));
    const restored = decode(encodeState(state));
    expect(Object.entries(restored.object).at(-1)).toEqual(["__proto__", { n: 1 }]);
    expect({}.n).toBeUndefined();
  });
});

describe("a query", () => {
  test("behaves as on plain objects, and its changes are discarded", async () => {
    const property = fc.property(actions, (program) => {
      const state = initial();
      for (const [steps] of program) {
        const before = fingerprint(state);
        const query = (s) => [run(steps, s), s];
        expect(fingerprint(runQuery(state, query))).toBe(
          fingerprint(query(structuredClone(state))),
        );
        expect(fingerprint(state)).toBe(before);
        applyAction(state, (s) => run(steps, s));
      }
    });
    await fc.assert(property, { numRuns: 300 });
  });

  test("cannot change the state through a scanned entry of any size or depth", () => {
    const entry = (length) => ({
      list: Array.from({ length }, () => ({ dates: [new Date(0)], bytes: Buffer.alloc(length) })),
      object: Object.fromEntries(Array.from({ length }, (_, n) => [n, { n }])),
      set: new Set(Array.from({ length }).keys()),
    });
    const create = () => new Map([1, 30, 300].map((length) => [length, entry(length)]));
    const query = (s) => {
      for (const { list, object, set } of s.values()) {
        for (const { dates, bytes } of list) dates[0].setTime(++bytes[0]);
        for (const item of Object.values(object)) set.delete(item.n++);
      }
      return s;
    };
    const state = create();
    expect(fingerprint(runQuery(state, query))).toBe(fingerprint(query(create())));
    expect(fingerprint(state)).toBe(fingerprint(create()));
  });

  test("reads only the entries that it uses, and none after it has returned", () => {
    const untouchable = new Proxy({}, { get: () => expect.unreachable() });
    const list = [{ n: 1 }, ...Array.from({ length: 999 }, () => untouchable)];
    const state = { list, map: new Map(list.entries()) };
    expect(runQuery(state, ({ list: [item], map: [entry] }) => item.n + entry[1].n)).toBe(2);
    for (const name of ["list", "map"]) {
      expect(() => [...runQuery(state, (s) => s[name].values())]).toThrow("had returned");
    }
  });
});

describe("copying and serializing", () => {
  test("preserve every supported type", async () => {
    const value = fc.anything({ withBigInt: true, withDate: true, withNullPrototype: false });
    const units = fc.constantFrom("a", "é", "中", "\ud83d", "\ude00", "\ufeff", "\0");
    const text = fc.string({ unit: units, maxLength: 50 });
    const property = fc.property(fc.tuple(value, text), fc.uint8Array(), (anything, bytes) => {
      const state = [anything, new Map([[1n, bytes]]), new Set([NaN, null]), Buffer.from(bytes)];
      expect(decode(encodeState(new ValueCopier().copy(state, "state")))).toEqual(state);
    });
    await fc.assert(property);
  });

  test("reject a value by its size only if it exceeds the limit when it is serialized", async () => {
    const property = fc.property(
      fc.array(fc.anything({ withBigInt: true, withDate: true })),
      (value) => {
        const limit = { bytes: Buffer.concat([...encodeState(value)]).length, name: "the limit" };
        expect(new ValueCopier({ limit }).copy(value, "value")).toEqual(value);
        const larger = [value, "x".repeat(limit.bytes)];
        expect(() => new ValueCopier({ limit }).copy(larger, "value")).toThrow("exceeds the limit");
      },
    );
    await fc.assert(property);
  });

  test("handle a circular chain of 50,000 objects, in several frames", () => {
    const last = { next: undefined };
    let head = last;
    for (let n = 1; n < 50_000; n++) head = { next: head };
    last.next = head;
    const frames = [...encodeState(new ValueCopier().copy(head, "state"))];
    const restored = decode(frames);
    let length = 1;
    for (let at = restored.next; at !== restored; at = at.next) length++;
    expect(length).toBe(50_000);
    expect(() => decode(frames.slice(0, -1))).toThrow("incomplete");
  });
});
