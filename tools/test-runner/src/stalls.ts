/**
 * A setup file that stalls a test's thread just after it has set a short timer. The timer then fires
 * before any I/O completes, as on a machine that pauses. `QUORATE_STALLS=N` enables it, and stalls
 * at every Nth such timer of a test, starting with the first.
 */
import { createHook } from "node:async_hooks";
import { getCallSites } from "node:util";
import { afterEach, beforeEach } from "vitest";

const STALL_MS = 1_100;
const MAX_STALLS = 4;
const INTERVAL = Number(process.env["QUORATE_STALLS"]);

let timers = 0;

const hook = createHook({
  init(_id, type, _trigger, { _idleTimeout: delayMs = 0 }: { _idleTimeout?: number }) {
    if (type !== "Timeout" || delayMs <= 1 || delayMs > STALL_MS || isSetByVitest()) return;
    const count = timers++ / INTERVAL;
    if (Number.isInteger(count) && count < MAX_STALLS) queueMicrotask(stall);
  },
});

function isSetByVitest(): boolean {
  const caller = getCallSites(20).find(
    ({ scriptName }) => !scriptName.startsWith("node:") && !scriptName.endsWith("/stalls.ts"),
  );
  return caller?.scriptName.includes("/vitest/") ?? false;
}

function stall(): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, STALL_MS);
}

beforeEach(() => {
  timers = 0;
  hook.enable();
});
afterEach(() => void hook.disable());
