import { moduleUrl } from "@quorate/runtime/package-files";
import { createRequire, syncBuiltinESMExports } from "node:module";
import { SimulationError } from "../simulation-error.ts";

/** A nondeterministic function to intercept, and the replacement to suggest. */
interface GuardedFunction {
  readonly holder: Record<string, unknown>;
  readonly name: string;
  readonly label: string;
  readonly advice: string;
}

const CLOCK = "use the Clock from the node's environment";
const RANDOM = "use the Random from the node's environment";
const FILES = "use the FileSystem from the node's environment";
const NETWORK = "use the Transport from the node's environment";

/** Callers that are exempt. Vitest's console, for example, reads the clock. */
const EXEMPT_CALLERS = /[/\\]node_modules[/\\](?:\.pnpm[/\\])?@?vitest/;

let depth = 0;
let users = 0;
let restorers: readonly (() => void)[] | undefined;
let removal: NodeJS.Immediate | undefined;

/** Captured before the guard replaces them. */
const { setImmediate: realSetImmediate, clearImmediate: realClearImmediate } = globalThis;

/**
 * Makes real timers, clocks, randomness and I/O throw `real-world` while simulated code runs,
 * because their results would differ between runs. Code that runs at any other time is unaffected.
 */
export const guard = {
  /** Installs the wrappers. Nothing throws until `enter`. Calls can be nested. */
  begin(): void {
    users++;
    if (removal) realClearImmediate(removal);
    removal = undefined;
    restorers ??= install();
  },
  /**
   * Removes the wrappers on the next turn of the event loop. The delay lets consecutive runs share
   * them, because installing them takes milliseconds.
   */
  end(): void {
    users--;
    if (users > 0) return;
    removal = realSetImmediate(() => {
      for (const restore of restorers?.toReversed() ?? []) restore();
      restorers = undefined;
      removal = undefined;
      syncBuiltinESMExports();
    });
  },
  enter(): void {
    depth++;
  },
  leave(): void {
    depth = Math.max(0, depth - 1);
  },
};

function install(): readonly (() => void)[] {
  const installed = [...guardedFunctions().map(guardFunction), guardDate()];
  syncBuiltinESMExports();
  return installed;
}

function guardFunction({ holder, name, label, advice }: GuardedFunction): () => void {
  const descriptor = Object.getOwnPropertyDescriptor(holder, name);
  const original = holder[name] as ((...values: unknown[]) => unknown) | undefined;
  if (typeof original !== "function") return () => {};
  const guarded = function (this: unknown, ...values: unknown[]): unknown {
    if (depth > 0) throwUnlessExempt(label, advice, guarded);
    return Reflect.apply(original, this, values);
  };
  // `promisify(setTimeout)` and `hrtime.bigint` rely on properties of the function.
  Object.defineProperties(guarded, Object.getOwnPropertyDescriptors(original));
  Object.defineProperty(holder, name, { configurable: true, writable: true, value: guarded });
  return () => {
    // Fake timers or a spy may have replaced the wrapper since. Leave their function in place.
    if (holder[name] !== guarded) return;
    if (descriptor) Object.defineProperty(holder, name, descriptor);
    else delete holder[name];
  };
}

/** Guards `new Date()` and `Date()`, which read the clock. `new Date(0)` is allowed. */
function guardDate(): () => void {
  const { Date: original } = globalThis;
  const guarded: DateConstructor = new Proxy(original, {
    construct(target, values, newTarget) {
      if (values.length === 0 && depth > 0) throwUnlessExempt("new Date()", CLOCK, guarded);
      return Reflect.construct(target, values, newTarget) as object;
    },
    apply(target) {
      if (depth > 0) throwUnlessExempt("Date()", CLOCK, guarded);
      return target();
    },
  });
  globalThis.Date = guarded;
  return () => {
    if (globalThis.Date === guarded) globalThis.Date = original;
  };
}

function throwUnlessExempt(
  label: string,
  advice: string,
  wrapper: (...values: never[]) => unknown,
): void {
  const error = new SimulationError(
    "real-world",
    `${label} is not deterministic and cannot be called in a simulation; ${advice}`,
  );
  Error.captureStackTrace(error, wrapper);
  const frames = error.stack?.split("\n    at ").slice(1) ?? [];
  // Calls that Node makes internally, with no user code on the stack, are allowed.
  const caller = frames.find((frame) => !/^node:|\(node:/.test(frame));
  if (caller !== undefined && !EXEMPT_CALLERS.test(caller)) throw error;
}

function guardedFunctions(): GuardedFunction[] {
  const all: GuardedFunction[] = [];
  const add = (holder: unknown, prefix: string, names: string, advice: string): void => {
    for (const name of names.split(" ")) {
      const label = `${prefix}${name}()`;
      all.push({ holder: holder as Record<string, unknown>, name, label, advice });
    }
  };
  const timers = "setTimeout setInterval setImmediate";
  add(globalThis, "", timers, CLOCK);
  add(globalThis, "", "fetch", NETWORK);
  add(Date, "Date.", "now", CLOCK);
  add(performance, "performance.", "now", CLOCK);
  add(process.hrtime, "process.hrtime.", "bigint", CLOCK);
  add(process, "process.", "hrtime", CLOCK);
  add(AbortSignal, "AbortSignal.", "timeout", CLOCK);
  add(Math, "Math.", "random", RANDOM);
  const crypto = globalThis.crypto as unknown;
  add(crypto, "crypto.", "getRandomValues randomUUID", RANDOM);
  const load = createRequire(moduleUrl(import.meta.url));
  const builtIn = (name: string): Record<string, unknown> => load(name) as Record<string, unknown>;
  add(builtIn("node:timers"), "timers.", timers, CLOCK);
  add(builtIn("node:timers/promises"), "timers.promises.", timers, CLOCK);
  add(
    builtIn("node:crypto"),
    "crypto.",
    "randomBytes randomFill randomFillSync randomInt randomUUID",
    RANDOM,
  );
  add(prototypeOf(builtIn("node:net")["Socket"]), "net.Socket.", "connect", NETWORK);
  add(prototypeOf(builtIn("node:net")["Server"]), "net.Server.", "listen", NETWORK);
  add(prototypeOf(builtIn("node:dgram")["Socket"]), "dgram.Socket.", "bind send", NETWORK);
  const files = "open readFile writeFile appendFile mkdir readdir rename rm stat unlink fsync";
  add(builtIn("node:fs"), "fs.", files, FILES);
  add(builtIn("node:fs"), "fs.", files.replaceAll(/\w+/g, "$&Sync"), FILES);
  add(builtIn("node:fs/promises"), "fs.promises.", files, FILES);
  return all;
}

function prototypeOf(constructor: unknown): unknown {
  return (constructor as { readonly prototype: unknown }).prototype;
}
