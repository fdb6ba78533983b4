// Prints a line of JSON for each seed, with all that two releases must compute alike from
// generated values. stored-values.long.test.ts bundles it with the sources of two releases.
import { createHash } from "node:crypto";
import { inspect } from "node:util";
import { decodeEntry } from "@quorate/replication/src/replicate/entries/entry.ts";
import { encodeResult } from "@quorate/replication/src/replicate/entries/sent-results.ts";
import { copyCall } from "@quorate/replication/src/replicate/protocol/pending-calls.ts";
import { Replica } from "@quorate/replication/src/replicate/replica/replica.ts";
import { runQuery } from "@quorate/replication/src/replicate/state/run-action.ts";
import { decodeImage } from "@quorate/replication/src/replicate/replica/state-image.ts";
import { encodeState, encodeValue } from "@quorate/replication/src/replicate/state/state-codec.ts";
import { seededRandom } from "@quorate/runtime";

const CALLS_PER_SEED = 8;
const NUMBERS = [0, -0, 1, -1, 0.1, 2 ** 31, 2 ** 53, Number.NaN, Infinity, 5e-324];
const KEYS = ["id", "a", "b", "0", "17", "", "__proto__", "constructor", "größe", "Aa", "BB"];
const ALPHABETS = ["ab", "abcdefgh 0123\0\x7f", "a\x80éÿ", "aĀš€", "a\ufeff", "a\ud83d\ude00"];
/** Around the limits of short texts and of labels. */
const LENGTHS = [0, 1, 2, 3, 5, 12, 13, 31, 32, 33, 64, 65, 300];
const UNSTORABLE = [
  () => Math.abs,
  () => Symbol("symbol"),
  () => new URLSearchParams(),
  () => new Float32Array(1),
  () => new Map([[{}, 1]]),
  () => new Set([[]]),
  () => Object.create({ inherited: 1 }),
];

function generator(seed) {
  const random = seededRandom(seed);
  const below = (limit) => Math.floor(random.next() * limit);
  const pick = (choices) => choices[below(choices.length)];
  const text = (alphabet = pick(ALPHABETS)) =>
    Array.from({ length: pick(LENGTHS) }, () => pick(alphabet)).join("");
  const key = () => (below(3) === 0 ? text() : pick(KEYS));
  const scalar = () =>
    pick([
      text,
      text,
      () => pick(NUMBERS),
      () => below(1_000),
      () => pick([undefined, null, true, false]),
      () => BigInt(below(9) - 4) ** BigInt(below(90)),
    ])();
  const bytes = () => Array.from({ length: pick(LENGTHS) }, () => below(256));
  const leaf = () =>
    pick([
      () => new Date(pick(NUMBERS)),
      () => Uint8Array.from(bytes()),
      () => Buffer.from(bytes()),
    ])();

  /** `seen` has the objects that the value may refer to again, including its own containers. */
  function value(depth = 3, seen = []) {
    const choice = below(depth === 0 ? 5 : 12);
    if (choice < 4) return scalar();
    if (choice === 4) return seen.length > 0 && below(2) === 0 ? pick(seen) : leaf();
    if (below(1_000) === 0) return Array.from({ length: 3 }, () => "frame".repeat(30_000));
    const container = pick([{}, {}, Object.create(null), [], [], new Map(), new Set()]);
    seen.push(container);
    const isWide = below(30) === 0;
    for (let left = isWide ? 150 : below(5); left > 0; left--) {
      const child = value(isWide ? 0 : depth - 1, seen);
      if (Array.isArray(container)) container.push(child);
      else if (container instanceof Map) container.set(scalar(), child);
      else if (container instanceof Set) container.add(scalar());
      else {
        const name = isWide ? `key${below(120)}` : key();
        const field = { value: child, enumerable: true, writable: true, configurable: true };
        Object.defineProperty(container, name, field);
      }
    }
    return container;
  }
  return { below, pick, value };
}

const actions = {
  put: (state, key, value) => state.map.set(key, value).get(key),
  remove: (state, key) => state.map.delete(key),
  assign: (state, key, value) => (state.fields[key] = value),
  push: (state, key, value) => state.list.push(value, key),
  shift: (state) => state.list.shift(),
  share: (state, key) => (state.fields.shared = { again: state.map.get(key) }),
  schedule(_state, key, value) {
    this.schedule(`timer ${key}`, 1_000, "put", key, value);
  },
  fail(state, key, value) {
    state.map.set(key, value);
    throw value;
  },
};
const initial = { map: new Map(), fields: {}, list: [] };
const program = { actions: new Map(Object.entries(actions)), state: initial, version: 1 };
/** The previous release's replica takes an observer, where today's takes an ID and only compares it. */
const UNOBSERVED = new Proxy({}, { get: () => () => false });
/** The first byte of an entry in a log of calls. */
const CALL_LOG = 0xa1;

function fingerprint(...parts) {
  const hash = createHash("sha256");
  for (const part of parts) hash.update(part).update("|");
  return hash.digest("base64").slice(0, 12);
}

function sent(threw, value) {
  try {
    return fingerprint(encodeResult(threw, value));
  } catch (error) {
    return error.message;
  }
}

async function observe(seed) {
  const { below, pick, value } = generator(`values/${seed}`);
  const replica = new Replica(program, UNOBSERVED);
  const commit = (entry) => {
    const command = encodeValue(entry, CALL_LOG);
    replica.apply([{ index: replica.index + 1, command }]);
    return command;
  };
  commit({ kind: "begin", id: "t" });
  commit({ kind: "part", id: "t", part: 0, frame: 0, bytes: encodeValue(initial) });
  commit({ kind: "install", id: "t", parts: 1, version: 1 });
  const calls = Array.from({ length: CALLS_PER_SEED }, (_, position) => {
    const action = pick(Object.keys(actions));
    const { call, bytes } = copyCall(action, [pick(["a", "b", 1]), value()]);
    const entry = commit({
      kind: "batch",
      caller: "c",
      sequence: position + 1,
      version: 1,
      timeMs: 0,
      calls: [call],
    });
    const [decoded] = decodeEntry(entry).calls;
    const all = { depth: null, maxArrayLength: null, maxStringLength: null, breakLength: Infinity };
    const shown = fingerprint(Buffer.from(inspect(decoded, all), "utf16le"));
    const result = sent(action === "fail", decoded[1][1]);
    return { action, bytes, entry: fingerprint(entry), decoded: shown, result };
  });
  const { header, state, timers } = await decodeImage("snapshot", replica.snapshot());
  const digests = header[1].calls.map(({ digest }) => digest);
  const query = (view) => [view.map, below(4) === 0 ? { bad: pick(UNSTORABLE)() } : view.list];
  const queried = sent(false, runQuery(state, query));
  return { seed, calls, digests, queried, frames: fingerprint(...encodeState([state, timers])) };
}

for (let seed = 0; seed < Number(process.argv[2]); seed++)
  console.log(JSON.stringify(await observe(seed)));
