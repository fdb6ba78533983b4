import { EventEmitter, getEventListeners } from "node:events";
import { readdirSync, statSync } from "node:fs";
import { setImmediate } from "node:timers/promises";
import { getHeapSpaceStatistics } from "node:v8";

const EVENT_NAMES = Symbol("event names");
/** Weak references to all objects that were given a listener. */
let targets = [];

for (const method of ["on", "addListener", "prependListener"]) track(EventEmitter, method);
track(EventTarget, "addEventListener");

function track({ prototype }, method) {
  const original = prototype[method];
  prototype[method] = function (name, ...rest) {
    if (!this[EVENT_NAMES]) {
      Object.defineProperty(this, EVENT_NAMES, { value: new Set() });
      targets.push(new WeakRef(this));
    }
    this[EVENT_NAMES].add(name);
    return original.call(this, name, ...rest);
  };
}

/** Returns what this process and its working directory hold. */
export async function measure() {
  await collectGarbage();
  targets = targets.filter((target) => target.deref());
  await collectGarbage();
  // Code grows whenever a rare function first runs.
  const spaces = getHeapSpaceStatistics().filter((space) => !/code|trusted/.test(space.space_name));
  const timers = process.getActiveResourcesInfo().filter((kind) => kind === "Timeout");
  const usage = {
    heapKiB: sum(spaces, (space) => space.space_used_size) / 1024,
    buffersKiB: process.memoryUsage().arrayBuffers / 1024,
    handles: readdirSync("/dev/fd").length + timers.length,
    listeners: sum(targets, (target) => countListeners(target.deref())),
  };
  const files = listFiles(".");
  const logKiB = sum(files, ({ path, kib }) => (path.endsWith(".wal") ? kib : 0));
  return {
    ...usage,
    files: files.length,
    logKiB,
    storedKiB: sum(files, ({ kib }) => kib) - logKiB,
  };
}

async function collectGarbage() {
  await setImmediate(); // A weak reference keeps its target until the end of the turn.
  globalThis.gc();
}

function countListeners(target) {
  return sum([...(target?.[EVENT_NAMES] ?? [])], (name) => getEventListeners(target, name).length);
}

/** Includes directories, and leaves out what is removed meanwhile. */
function listFiles(path) {
  try {
    const stats = statSync(path);
    if (!stats.isDirectory()) return [{ path, kib: stats.size / 1024 }];
    return [{ path, kib: 0 }, ...readdirSync(path).flatMap((name) => listFiles(`${path}/${name}`))];
  } catch (error) {
    if (error.code === "ENOENT") return [];
    throw error;
  }
}

function sum(items, valueOf) {
  return items.reduce((total, item) => total + valueOf(item), 0);
}
