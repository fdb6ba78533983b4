/** Blocks its event loop in the way that its first argument names. */
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { setImmediate as nextTurn } from "node:timers/promises";
import { Worker } from "node:worker_threads";
import { asRequest, spareDuring, spareOutsideRequests } from "../src/supervisor/spared-work.ts";
import { startWatchdog } from "../src/supervisor/watchdog.ts";

const [how] = process.argv.slice(2);
const LIMIT_MS = 1_500;

function spin() {
  for (;;);
}

/** The test closes the input once it has seen a line. */
function waitForWarning() {
  execFileSync(process.execPath, ["-e", "process.stdin.resume()"], { stdio: "inherit" });
}

const HANDLERS = {
  "handles a request": async () => spin(),
  "handles a request in a callback": () => new Promise(() => setImmediate(spin)),
  "handles a request in a native call": () => nextTurn().then(waitForWarning),
  "handles a request in endless promises": async () => {
    for (;;) await Promise.resolve();
  },
  "has responded, in a callback": async () => void setImmediate(waitForWarning),
  "has responded, in a promise": async () => void nextTurn().then(waitForWarning),
};

async function serveFrozenStream() {
  const { serveFetch } = await import("../src/gateway/http/fetch-service.ts");
  spareOutsideRequests();
  const handle = () => new Response(new ReadableStream({ pull: spin }, { highWaterMark: 0 }));
  const service = { id: "w1", handle, timeoutMs: LIMIT_MS, warn: console.log };
  const { port } = await serveFetch(service, { host: "127.0.0.1", port: 0 });
  void fetch(`http://127.0.0.1:${port}`);
}

/** Returns a flag that the debugger sets when it ends a pause. */
async function attachDebugger() {
  const flag = new Int32Array(new SharedArrayBuffer(4));
  const thread = new Worker(
    `const session = new (require("node:inspector").Session)();
    const { parentPort, workerData } = require("node:worker_threads");
    const alive = setInterval(() => {}, 1000);
    session.connectToMainThread();
    session.on("Debugger.paused", () => setTimeout(() => {
      Atomics.store(workerData, 0, 1);
      session.disconnect();
      clearInterval(alive);
    }, ${3 * LIMIT_MS}));
    session.post("Debugger.enable", () => parentPort.postMessage("attached"));`,
    { eval: true, execArgv: [], workerData: flag },
  );
  await once(thread, "message");
  return flag;
}

// Attaching blocks the event loop, for longer than the limit on a busy machine.
const isResumed = how === "debugged" && (await attachDebugger());
if (how === "streams a response") await serveFrozenStream();
startWatchdog({ id: "w1", maxBlockedMs: LIMIT_MS, kills: how !== "warns", warn: console.log });
if (how === "spins") spin();
if (how === "warns") waitForWarning();
if (how === "loads a snapshot") await spareDuring(async () => waitForWarning());
if (how === "has loaded a snapshot") await spareDuring(nextTurn).then(spin);
if (how in HANDLERS) {
  spareOutsideRequests();
  const unrelated = async () => {
    for (let turn = 0; turn < 5; turn++) await nextTurn();
  };
  await Promise.all([unrelated, HANDLERS[how], unrelated].map(asRequest));
}
if (how === "sleeps") {
  const resume = `setTimeout(() => process.kill(${process.pid}, "SIGCONT"), ${2 * LIMIT_MS})`;
  await new Promise((resolve) => {
    const stop = `process.kill(${process.pid}, "SIGSTOP")`;
    spawn(process.execPath, ["-e", `${stop}; ${resume}`]).on("exit", resolve);
  });
}
if (how === "debugged") {
  // oxlint-disable-next-line no-debugger
  debugger;
  if (Atomics.load(isResumed, 0) === 0) console.log("the breakpoint did not hold");
}
