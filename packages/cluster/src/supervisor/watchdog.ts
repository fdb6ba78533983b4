/** Ends a process whose event loop stays blocked, so that whatever runs it starts it again. */
import { Worker } from "node:worker_threads";
import { messageOf } from "@quorate/runtime/options/internal";
import { spared } from "./spared-work.ts";
import { isSupervised } from "./supervised-program.ts";

/**
 * The default limit. It far exceeds a garbage collection and a gateway's default request timeout.
 */
export const MAX_BLOCKED_MS = 30_000;
/** The main thread is sampled this many times within the limit. */
const TICKS = 30;
/** The main thread responds to the inspector only while it runs JavaScript, or waits in it. */
const INSPECT_TIMEOUT_MS = 3_000;

export interface WatchdogOptions {
  /** The name of the process in the log. */
  readonly id: string;
  readonly maxBlockedMs: number;
  /** With `false`, each blockage is only logged, as is one by work that is `spared`. */
  readonly kills: boolean;
  /** Ends the warning about a blockage that does not kill. */
  readonly advice?: string;
  readonly warn: (message: string) => void;
}

/**
 * The thread's program. It is plain JavaScript in a string, so that it needs no loader and survives
 * bundling. It counts its own ticks instead of reading a clock, so the time in which the whole
 * process is paused does not count.
 */
const PROGRAM = String.raw`
const { writeSync } = process.getBuiltinModule("node:fs");
const { workerData } = process.getBuiltinModule("node:worker_threads");
const { id, missed, spared, maxBlockedMs, mayKill, advice, isJson } = workerData;
// The indexes in "missed": all ticks of this blockage, and those that count toward a kill.
const ALL = 0;
const FATAL = 1;

function connect() {
  try {
    const session = new (process.getBuiltinModule("node:inspector").Session)();
    session.connectToMainThread();
    return session;
  } catch {
    return undefined;
  }
}

async function inspect(session) {
  const post = (method, params) =>
    new Promise((resolve) => session.post(method, params, (_error, result) => resolve(result)));
  let isPaused = false;
  // A debugger's pause is reported before the response.
  session.on("Debugger.paused", () => (isPaused = true));
  await post("Debugger.enable");
  if (isPaused) return { isPaused };
  const evaluated = await post("Runtime.evaluate", { expression: "new Error().stack" });
  // The first frame is the expression's own.
  const frames = String(evaluated?.result.value).split("\n").slice(2, 5);
  return { place: frames.map((frame) => frame.trim()).join(", ") };
}

function log(place, kills) {
  const msg =
    (kills ? "exiting: " : "") +
    "the event loop has been blocked for " + maxBlockedMs / 1000 + " s" +
    (place ? " (" + place + ")" : "") +
    (kills ? "" : "; " + advice);
  const entry = { level: kills ? "error" : "warn", time: new Date().toISOString(), process: id, msg };
  try {
    // The console of a thread writes through the main thread.
    writeSync(isJson ? 1 : 2, (isJson ? JSON.stringify(entry) : msg) + "\n");
  } catch {}
}

async function onBlocked(kills) {
  const session = connect();
  const timeout = new Promise((resolve) => setTimeout(resolve, ${INSPECT_TIMEOUT_MS}, {}));
  const { isPaused, place } = session ? await Promise.race([inspect(session), timeout]) : {};
  if (isPaused) missed.fill(0);
  if (Atomics.load(missed, kills ? FATAL : ALL) > ${TICKS}) {
    log(place, kills);
    if (kills) {
      process.kill(process.pid, "SIGKILL");
      // The first process of a container ignores its own signals. 137 is the code of SIGKILL.
      session?.post("Runtime.evaluate", { expression: "process.reallyExit(137)" });
    }
  }
  session?.disconnect();
}

setInterval(() => {
  const isFatal = mayKill && Atomics.load(spared, 0) === 0;
  const kills = isFatal && Atomics.add(missed, FATAL, 1) === ${TICKS};
  const warns = Atomics.add(missed, ALL, 1) === ${TICKS} && !isFatal;
  if (kills || warns) onBlocked(kills);
}, maxBlockedMs / ${TICKS});
`;

let isDisabled = false;

/** Starts no watchdog in this process. While a debugger steps, it does not always report a pause. */
export function disableWatchdog(): void {
  isDisabled = true;
}

function adviceFor(option: string): string {
  return `to restart the process in this case, declare ${option}`;
}

/** Watches a node that has started. Without a limit, it only warns. */
export function startNodeWatchdog(
  id: string,
  limitMs: number | undefined,
  warn: WatchdogOptions["warn"],
): () => Promise<unknown> {
  const kills = limitMs !== undefined;
  // With a limit, only spared work causes a warning, and a node spares only a snapshot's restore.
  const advice = kills ? "the node is loading a snapshot" : adviceFor("maxNodeBlockedMs");
  return startWatchdog({ id, maxBlockedMs: limitMs ?? MAX_BLOCKED_MS, kills, advice, warn });
}

/** Starts a thread that watches this one, and does not keep the process alive. Returns its stop. */
export function startWatchdog(options: WatchdogOptions): () => Promise<unknown> {
  const { id, maxBlockedMs, kills: mayKill, warn, advice = adviceFor("maxBlockedMs") } = options;
  // Counts the thread's ticks since this event loop last ran `beat`, which resets both counters.
  const missed = new Int32Array(new SharedArrayBuffer(2 * Int32Array.BYTES_PER_ELEMENT));
  const onError = (error: unknown): void =>
    warn(`a blocked event loop will not be detected: ${messageOf(error)}`);
  if (isDisabled || maxBlockedMs === Infinity) return async () => {};
  try {
    // Without flags and NODE_OPTIONS, the thread loads none of the application's loaders or agents.
    const thread = new Worker(PROGRAM, {
      eval: true,
      execArgv: [],
      env: {},
      workerData: { id, missed, spared, maxBlockedMs, mayKill, advice, isJson: !isSupervised() },
    });
    thread.on("error", onError).unref();
    const beat = setInterval(() => missed.fill(0), maxBlockedMs / TICKS).unref();
    return () => thread.terminate().finally(() => clearInterval(beat));
  } catch (error) {
    onError(error);
    return async () => {};
  }
}
