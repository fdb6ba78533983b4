// Concurrent tries, waits and releases, judged by the linearizability checker.
import { pick, seededRandom } from "@quorate/runtime";
import { checkLinearizability } from "@quorate/simulation/checker";
import { blockersOf } from "../src/core/admission.ts";

const TOTAL = 4;
/** More than one transaction of kv, etcd or PostgreSQL takes. */
const FILLERS = Array.from({ length: 32 }, (_, at) => `filler ${at}`);

const mutex = (name) => ({ names: [name], lock: (locks, key) => locks.mutex(key + name) });
const several = (names, fillers = []) => ({
  names,
  lock: (locks, key) => locks.mutexes([...names, ...fillers].map((name) => key + name)),
});
const reader = {
  names: ["a"],
  isReader: true,
  lock: (locks, key) => locks.readWriteLock(`${key}a`).read,
};
const permits = (count) => ({
  names: ["a"],
  total: TOTAL,
  options: { permits: count },
  lock: (locks, key) => locks.semaphore(`${key}a`, TOTAL),
});

/** The requests that compete in each kind of history. */
export const WORKLOADS = {
  "a mutex": [mutex("a")],
  "readers and writers": [reader, reader, mutex("a")],
  "a semaphore": [1, 1, 2, 3, TOTAL].map(permits),
  "several names": [mutex("a"), mutex("c"), several(["a", "b"]), several(["b", "c"])],
  // In the model, "b" stands for the fillers.
  "many names": [mutex("a"), mutex("a"), mutex("z"), mutex("z"), several(["a", "b", "z"], FILLERS)],
};

function add(state, { names, isReader, options }, sign) {
  const next = { ...state };
  for (const name of names) next[isReader ? "readers" : name] += sign * (options?.permits ?? 1);
  return next;
}

function isFree(state, { names, isReader, options, total = 1 }) {
  if (!isReader && state.readers > 0) return false;
  return names.every((name) => state[name] + (options?.permits ?? 1) <= total);
}

const NONE = { a: 0, b: 0, c: 0, z: 0, readers: 0 };

/**
 * A grant must fit beside the holders, and a failed try must not fit beside holders and waiters. A
 * try may succeed although there is a waiter, because it may have joined the queue first.
 */
const MODEL = {
  name: "tries",
  initial: { held: NONE, queued: NONE },
  stateKey: (state) => JSON.stringify(state),
  step({ held, queued }, { op, value }, isGranted) {
    if (op === "release") return { held: add(held, value, -1), queued: add(queued, value, -1) };
    if (op === "wait") return { held, queued: add(queued, value, 1) };
    if (!isGranted) return isFree(queued, value) ? undefined : { held, queued };
    if (!isFree(held, value)) return undefined;
    return { held: add(held, value, 1), queued: op === "try" ? add(queued, value, 1) : queued };
  },
};

/** Runs two callers in each of `processes`, and returns the checker's verdict on their history. */
export async function judgeTries(
  processes,
  workload,
  { seed, calls, key = workload, waitShare = 0.05 },
) {
  const operations = [];
  let time = 0;
  async function record(client, op, request, run) {
    const call = ++time;
    const result = await run();
    const operation = { output: result !== null, call, return: ++time };
    // Only a try is atomic across names.
    const parts = op === "try" ? [request.names] : request.names.map((name) => [name]);
    for (const names of parts) {
      for (const step of op === "wait" ? ["wait", "grant"] : [op]) {
        const input = { op: step, key, value: { ...request, names } };
        operations.push({ ...operation, client: `${client} ${step} ${names}`, input });
      }
    }
    return result;
  }
  const callers = [...processes, ...processes].map(async (locks, client) => {
    const random = seededRandom(seed).fork(`${client}`);
    for (let done = 0; done < calls; done++) {
      const request = pick(random, WORKLOADS[workload]);
      const lock = request.lock(locks, key);
      const [op, method] = random.next() < waitShare ? ["wait", "acquire"] : ["try", "tryAcquire"];
      const held = await record(client, op, request, () => lock[method](request.options));
      if (held) await record(client, "release", request, () => held.release());
    }
  });
  await Promise.all(callers);
  return checkLinearizability(operations, MODEL).kind;
}

/** Returns `store` with some methods replaced. */
export function overriding(store, methods) {
  return new Proxy(store, {
    get: (_, name) =>
      name in methods ? methods[name] : (store[name]?.bind?.(store) ?? store[name]),
  });
}

/** The planted fault: a try that fails stays in the queue, where it blocks the next one. */
export function withLingeringTries(store) {
  return overriding(store, {
    async joinIfFree({ places: [place], metadata }) {
      const joined = await store.join({ ...place, metadata, blockers: blockersOf(place.role) });
      return joined.ahead.length === 0 ? [{ ...joined, alongside: [] }] : "busy";
    },
  });
}
