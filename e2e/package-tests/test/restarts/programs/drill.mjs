// The settings, load and bookkeeping of the programs. Everything else in them is from the documents.
import { appendFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { isMainThread } from "node:worker_threads";

const LANES = 4;
const CALL_INTERVAL_MS = 10;
const RETRY_INTERVAL_MS = 5;

/** A member's position in its cluster. Other programs alternate between 0 and 1. */
export const index = Number(process.env.INDEX);
export const ports = process.env.PORTS.split(",").map(Number);
export const addresses = ports.slice(0, 3).map((port) => `127.0.0.1:${port}`);
/** The address of a server that is not restarted. */
export const serverAddress = `127.0.0.1:${ports[3]}`;

/** Sets leases, claims and election timeouts so high that a wait for one hangs the row. */
export function neverExpiring(...options) {
  if (process.env.QUORATE_DEFAULT_LIMITS) return {};
  return Object.fromEntries(options.map((name) => [name, 300_000]));
}

/** Reports an `Event` of `../deployment.ts`. */
export function record(kind, id, message) {
  const event = { kind, id, message, pid: process.pid, atMs: Date.now() };
  appendFileSync(new URL("../events", import.meta.url), `${JSON.stringify(event)}\n`);
}

// Neither `process.exit` nor an uncaught error emits this event.
if (isMainThread) process.once("beforeExit", () => record("ended"));

/** Work that takes a moment, and must happen once. */
export async function work(id, signal) {
  record("started", id);
  // An order takes longer than the interval between orders, so that one is always in flight.
  await sleep(id.startsWith("order:") ? 80 : 20, undefined, { signal });
}

export function committed(outcome) {
  if (outcome.kind !== "committed") throw new Error(`${outcome.kind}: ${outcome.reason}`);
  return outcome.result;
}

/** Repeats a call while it is turned away with one of `codes`, as a load balancer would. */
export async function failOver(codes, call) {
  for (let attempt = 0; ; attempt++) {
    try {
      return await call(attempt);
    } catch (error) {
      if (!codes.includes(error.cause?.code) && !codes.includes(error.code)) throw error;
      await sleep(RETRY_INTERVAL_MS);
    }
  }
}

let lanes = 0;

/**
 * Calls each function repeatedly in several lanes, as the requests of an application would. A call
 * receives its `lane`, its `count` in that lane, and an `id`. SIGTERM starts one last call of each,
 * so that the program's own handler always finds calls in flight.
 *
 * @param options.success The event that a successful call records.
 * @param options.prefix The start of each ID.
 * @returns The calls in flight.
 */
export function load(calls, { success = "done", prefix = "" } = {}) {
  const pending = new Set();
  let isStopping = false;
  async function runLane(call) {
    const lane = `${prefix}${process.pid}-${lanes++}`;
    let count = 0;
    do {
      const id = `${lane}-${++count}`;
      const result = call({ lane, count, id }).then(
        () => record(success, id),
        ({ code, message, cause }) => record("failed", id, `${code ?? cause?.code}: ${message}`),
      );
      pending.add(result);
      await result;
      pending.delete(result);
      await sleep(CALL_INTERVAL_MS);
      // oxlint-disable-next-line no-unmodified-loop-condition -- The signal's handler sets it.
    } while (!isStopping);
  }
  for (let lane = 0; lane < LANES; lane++) for (const call of calls) void runLane(call);
  process.prependOnceListener("SIGTERM", () => {
    isStopping = true;
    for (const call of calls) void runLane(call);
  });
  return pending;
}

/** Reports that the program is ready, once its synchronous code has set its SIGTERM handler. */
export function ready() {
  setImmediate(() => console.log("ready"));
}

export async function until(isMet) {
  while (!(await isMet())) await sleep(RETRY_INTERVAL_MS);
}
