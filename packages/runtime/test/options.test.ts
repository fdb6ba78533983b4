import { runInNewContext } from "node:vm";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { describeValue, is, messageOf, required, secret, Validator } from "../src/options/index.ts";

class OwnError extends Error {}

const RULES = {
  directory: is.nonEmptyString,
  timeoutMs: is.number({ min: 0 }),
  voters: is.arrayOf(is.string),
  sessions: is.options({ maxCount: is.integer({ min: 1 }), sync: is.boolean }),
};

const VALID = "valid options: directory, sessions, timeoutMs, voters";

const validate = new Validator((message) => new OwnError(message));
const open = (options, rules = RULES) => validate.options("open", options, rules);

describe("options", () => {
  it.each([
    [{ timeoutMs: "3000" }, 'timeoutMs must be a finite number of at least 0, not "3000"'],
    [{ directory: null }, "directory must be a non-empty string, not null"],
    [{ voters: ["a", 2] }, "voters[1] must be a string, not 2"],
    [{ sessions: { maxCount: 0 } }, "sessions.maxCount must be an integer of at least 1, not 0"],
    ["./data", `open takes an options object, not "./data"; ${VALID}`],
    [new URL("file:///a"), `open takes an options object, not a URL; ${VALID}`],
    [null, `open takes an options object, not null; ${VALID}`],
  ])("rejects %j with the caller's error class, naming option and value", (options, message) => {
    expect(() => open(options)).toThrow(new OwnError(message));
  });

  it("treats undefined as absent, so the result can be spread over defaults", () => {
    expect(open(undefined)).toStrictEqual({});
    expect(open({ timeoutMs: undefined, dir: undefined, voters: [] })).toStrictEqual({
      voters: [],
    });
  });

  it("reads inherited options", () => {
    expect(open(Object.create({ directory: "a" }))).toEqual({ directory: "a" });
  });

  it("rejects a missing required option, but first the misspelled key that explains it", () => {
    const rules = { nodeId: required(is.string) };
    expect(() => open({}, rules)).toThrow("nodeId must be a string, not undefined");
    expect(() => open({ nodeID: "a" }, rules)).toThrow('unknown option "nodeID"');
  });

  it("rejects every unknown key that has a value, and lists the valid ones", async () => {
    const key = fc
      .oneof(fc.string(), fc.constantFrom("dir", "timeout", "constructor", "__proto__"))
      .filter((name) => !Object.hasOwn(RULES, name));
    const value = fc.constantFrom(null, false, 0, "", "a", {});
    await fc.assert(
      fc.property(key, value, (name, given) => {
        expect(() => open({ directory: "a", [name]: given })).toThrow(
          new OwnError(`open received the unknown option ${JSON.stringify(name)}; ${VALID}`),
        );
      }),
    );
  });

  it("rejects an unknown key of a nested object, also in an array", () => {
    expect(() => open({ sessions: { fsync: true } })).toThrow(
      'open received the unknown option "sessions.fsync"; valid options: maxCount, sync',
    );
    expect(() => open({ all: [{}, { fsync: true }] }, { all: is.arrayOf(RULES.sessions) })).toThrow(
      'unknown option "all[1].fsync"',
    );
  });

  it("reports that a function has no options", () => {
    expect(() => open({ a: 1 }, {})).toThrow('unknown option "a"; it has no options');
  });

  it.each([
    "hunter2",
    { key: "hunter2" },
    { keys: ["hunter2"] },
    { tls: "hunter2" },
    { tls: { key: "hunter2" } },
    { login: { pin: "hunter2" } },
  ])("never prints the secret in %j", (options) => {
    const rules = {
      key: secret(is.bytes),
      keys: secret(is.arrayOf(is.bytes)),
      tls: is.options({ key: secret(is.bytes) }),
      login: secret(is.options({ pin: is.integer() })),
    };
    expect(() => open(options, rules)).toThrow(/, not a string($|; valid)/);
  });
});

describe("rules", () => {
  it.each([
    [is.integer({ min: 1, max: 3 }), [1, 3], [0, 4, 1.5, "2", 2n, NaN, undefined]],
    [is.integer(), [-1, 2 ** 53 - 1], [2 ** 53, Infinity]],
    [is.integer({ min: 0, max: Infinity }), [0, Infinity], [-1, 0.5]],
    [is.number({ max: 1 }), [-0.5, 1], [1.1, NaN, -Infinity, null]],
    [is.positiveNumber, [0.1], [0, Infinity, "1"]],
    [is.bytes, [Buffer.of(1), runInNewContext("new Uint8Array(1)")], ["a", [1], new Int8Array(1)]],
    [is.either(is.oneOf("a", 1), is.function), ["a", 1, () => {}], ["1", {}]],
    [is.optional(is.string), ["a", undefined], [null, 1]],
    [is.abortSignal, [AbortSignal.abort()], [new AbortController(), null]],
    [is.object("a Map", ["get"]), [new Map()], [{ get: 1 }, "a"]],
    [is.arrayOf(is.boolean), [[], [true]], [[1], new Set()]],
  ])("rule %# accepts exactly its values", (rule, valid, invalid) => {
    for (const value of valid) validate.argument("x", value, rule);
    for (const value of invalid) {
      expect(() => validate.argument("x", value, rule)).toThrow(OwnError);
    }
  });
});

describe("describeValue", () => {
  it("truncates long values and hides the contents of objects", () => {
    expect(describeValue("a".repeat(1_000))).toBe(`"${"a".repeat(60)}"... (1000 characters)`);
    expect(describeValue({ password: "a" })).toBe("an object");
    expect(describeValue(Buffer.from("abc"))).toBe("a Uint8Array of 3 bytes");
    expect(describeValue(5n)).toBe("5n");
  });

  it("returns a short string for any value", async () => {
    const { proxy, revoke } = Proxy.revocable({}, {});
    revoke();
    const isShort = (value) => {
      expect(describeValue(value).length).toBeLessThan(400);
    };
    for (const value of [proxy, Symbol("a"), Object.create(null), 10n ** 999n]) isShort(value);
    await fc.assert(fc.property(fc.anything(), isShort));
  });
});

describe("messageOf", () => {
  it("describes whatever was thrown, and never throws", () => {
    const revoked = Proxy.revocable({}, {});
    revoked.revoke();
    const thrown = [
      new Error("a"),
      { message: "b" },
      "c",
      undefined,
      Object.create(null),
      revoked.proxy,
    ];
    expect(thrown.map(messageOf)).toEqual(["a", "b", "c", "undefined", "an object", "an object"]);
  });
});

describe("options with dependencies", () => {
  const fileSystem = { open() {}, list() {} };
  const create = (options, dependencies) =>
    validate.withDependencies("open", options, RULES, dependencies, {
      fileSystem: is.fileSystem(),
    });

  it("name the right argument for a key in the wrong one", () => {
    expect(() => create({ fileSystem }, {})).toThrow("pass it in the second argument");
    expect(() => create({}, { directory: "data" })).toThrow("pass it in the first argument");
  });

  it("accept a key that both arguments declare in either of them", () => {
    const rules = { name: is.string };
    expect(validate.withDependencies("open", { name: "a" }, rules, { name: "b" }, rules)).toEqual([
      { name: "a" },
      { name: "b" },
    ]);
  });
});
