import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import {
  ALL_KEYS,
  encodeCommand,
  KvStateMachine,
  type Operation,
  withPrefix,
} from "../src/index.ts";
import { arbitraryOperation } from "./arbitrary-command.ts";
import { put, query, run } from "./machine.ts";

function hashOf(...operations: Operation[]): string {
  const machine = new KvStateMachine();
  for (const operation of operations) run(machine, operation);
  return machine.hash();
}

describe("KvStateMachine", () => {
  it("starts at revision 1; each transaction that writes takes one, shared by its operations", () => {
    const machine = new KvStateMachine();
    expect(machine.revision).toBe(1);
    expect(run(machine, put("a"))).toMatchObject({ revision: 2 });
    const both = run(machine, {
      kind: "transaction",
      compares: [],
      success: [put("b"), { kind: "range", key: "b" }, put("c")],
      failure: [],
    });
    expect(both).toMatchObject({
      revision: 3,
      results: [{ revision: 3 }, { kvs: [{ modRevision: 3 }] }, { revision: 3 }],
    });
    expect(machine.revision).toBe(3);
  });

  it("a delete that removes nothing, a read, or an empty transaction takes no revision", () => {
    const machine = new KvStateMachine();
    run(machine, put("a"));
    expect(run(machine, { kind: "delete", key: "b" })).toMatchObject({ revision: 2, deleted: 0 });
    run(machine, { kind: "range", key: "a" });
    run(machine, { kind: "transaction", compares: [], success: [], failure: [] });
    expect(machine.revision).toBe(2);
    expect(run(machine, { kind: "delete", key: "a" })).toMatchObject({ revision: 3, deleted: 1 });
  });

  it("version counts puts and restarts after a delete; the create revision is then a new one", () => {
    const machine = new KvStateMachine();
    for (const value of ["1", "2"]) run(machine, put("a", value));
    const get = { kind: "range", key: "a" } as const;
    expect(query(machine, get)).toMatchObject({ kvs: [{ version: 2, createRevision: 2 }] });
    run(machine, { kind: "delete", key: "a" });
    run(machine, put("a", "3"));
    expect(query(machine, get)).toMatchObject({
      kvs: [{ version: 1, createRevision: 5, modRevision: 5, value: "3" }],
    });
  });

  it("compares of inner transactions see the state before the outer one wrote (as in etcd)", () => {
    const machine = new KvStateMachine();
    const inner = {
      kind: "transaction",
      compares: [{ key: "a", target: "version", relation: "=", operand: 0 }],
      success: [put("inner", "a was missing")],
      failure: [],
    } as const;
    const result = run(machine, {
      kind: "transaction",
      compares: [],
      success: [put("a"), inner],
      failure: [],
    });
    expect(result).toMatchObject({ results: [{ kind: "put" }, { succeeded: true }] });
  });

  it("every compare of a value is false for a missing key, even !=", () => {
    const machine = new KvStateMachine();
    for (const relation of ["=", "!=", "<", ">"] as const) {
      const compares = [{ key: "a", target: "value", relation, operand: "" } as const];
      const result = run(machine, { kind: "transaction", compares, success: [], failure: [] });
      expect(result).toMatchObject({ succeeded: false });
    }
  });

  it("stores arbitrary bytes as keys and values, in byte order", async () => {
    const machine = new KvStateMachine();
    const keys = fc.uniqueArray(fc.uint8Array({ minLength: 1, maxLength: 4 }), {
      selector: (key) => Buffer.from(key).toString("hex"),
    });
    await fc.assert(
      fc.property(keys, fc.uint8Array(), (some, value) => {
        run(machine, { kind: "delete", ...ALL_KEYS });
        for (const key of some) run(machine, put(key, value));
        const expected = some
          .map((key) => Buffer.from(key))
          .toSorted((a, b) => Buffer.compare(a, b));
        const found = query(machine, { kind: "range", ...ALL_KEYS });
        expect(found).toMatchObject({
          kvs: expected.map((key) => ({
            key: key.toString("utf8"),
            value: Buffer.from(value).toString("utf8"),
          })),
        });
      }),
    );
  });

  it("withPrefix ranges over exactly the keys that start with the prefix", async () => {
    const bytes = fc.uint8Array({ max: 255, minLength: 0, maxLength: 3 });
    const edge = fc.array(fc.constantFrom(0, 1, 0xfe, 0xff), { minLength: 1, maxLength: 4 });
    await fc.assert(
      fc.property(bytes, fc.array(edge, { maxLength: 20 }), edge, (any, keys, edgy) => {
        for (const prefix of [Buffer.from(any), Buffer.from(edgy)]) {
          const machine = new KvStateMachine();
          for (const key of keys) run(machine, put(Uint8Array.from(key)));
          const begins = new Set(
            keys
              .map((key) => Buffer.from(key).toString("latin1"))
              .filter((key) => key.startsWith(prefix.toString("latin1"))),
          );
          const found = query(machine, { kind: "range", ...withPrefix(prefix), countOnly: true });
          expect(found).toMatchObject({ count: begins.size });
        }
      }),
    );
  });

  it("the same commands give the same results and hash, however they are batched", async () => {
    const commands = fc.array(arbitraryOperation.map(encodeCommand), { maxLength: 30 });
    await fc.assert(
      fc.property(commands, fc.integer({ min: 1, max: 7 }), (all, size) => {
        const [one, other] = [new KvStateMachine(), new KvStateMachine()];
        const entries = all.map((command, at) => ({ index: at + 1, command }));
        const singly = entries.flatMap((entry) => one.apply([entry]));
        const batched: Uint8Array[] = [];
        for (let at = 0; at < entries.length; at += size) {
          batched.push(...other.apply(entries.slice(at, at + size)));
        }
        expect(batched.map((each) => Buffer.from(each))).toEqual(
          singly.map((each) => Buffer.from(each)),
        );
        expect(other.hash()).toBe(one.hash());
      }),
    );
  });

  it("the hash distinguishes states that differ in one key, value, version or revision", () => {
    const remove = { kind: "delete", key: "a" } as const;
    const hashes = [
      hashOf(),
      hashOf(put("a", "b")),
      hashOf(put("a", "b\0")),
      hashOf(put("ab", "")),
      hashOf(put("b", "a")),
      hashOf(put("a", "b"), put("a", "b")),
      hashOf(put("a", "b"), remove),
      hashOf(put("a", "b"), remove, put("a", "b")),
      hashOf(put("a"), put("b")),
      hashOf(put("b"), put("a")),
      hashOf(put("a", "x".repeat(5_000))),
      hashOf(put("a", `${"x".repeat(4_999)}y`)),
      hashOf(put("a", `y${"x".repeat(4_999)}`)),
    ];
    expect(new Set(hashes).size).toBe(hashes.length);
    // Guards against a hash that changes between versions: replicas are upgraded one by one.
    expect(hashes.slice(0, 2)).toMatchInlineSnapshot(`
      [
        "88b11645f4cf09b6",
        "55971747433d317f",
      ]
    `);
  });

  it("a query rejects writes and changes nothing", () => {
    const machine = new KvStateMachine();
    expect(query(machine, put("a"))).toEqual({ kind: "refused", code: "not-a-read" });
    expect(query(machine, { kind: "range", key: "" })).toMatchObject({ code: "empty-key" });
    expect(machine.revision).toBe(1);
  });
});
