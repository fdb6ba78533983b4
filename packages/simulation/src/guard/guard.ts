import { syncBuiltinESMExports } from "node:module";
import { emitWarning } from "@quorate/runtime/internal";
import { SimulationError } from "../simulation-error.ts";
import { CLOCK, type GuardedFunction, rejectedFunctions, warnedFunctions } from "./functions.ts";

/** Callers that are exempt. Vitest's console, for example, reads the clock. */
const EXEMPT_CALLERS = /[/\\]node_modules[/\\](?:\.pnpm[/\\])?@?vitest/;

/** Labels of the functions that have caused a warning in this process. */
const warned = new Set<string>();

/** Calls of `enter` without their `leave`. Simulated code is running while this is above 0. */
let depth = 0;
/** Calls of `begin` without their `end`. The wrappers stay installed while this is above 0. */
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
  const installed = [
    ...rejectedFunctions().map((each) => guardFunction(each, throwUnlessExempt)),
    ...warnedFunctions().map((each) => guardFunction(each, warnUnlessExempt)),
    guardDate(),
  ];
  syncBuiltinESMExports();
  return installed;
}

function guardFunction(
  { holder, name, label, advice }: GuardedFunction,
  report: typeof throwUnlessExempt,
): () => void {
  const descriptor = Object.getOwnPropertyDescriptor(holder, name);
  const original = holder[name] as ((...values: unknown[]) => unknown) | undefined;
  if (typeof original !== "function") return () => {};
  const guarded = function (this: unknown, ...values: unknown[]): unknown {
    if (depth > 0) report(label, advice, guarded);
    if (new.target) return Reflect.construct(original, values, new.target);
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
  if (!isExempt(error)) throw error;
}

function warnUnlessExempt(
  label: string,
  advice: string,
  wrapper: (...values: never[]) => unknown,
): void {
  if (warned.has(label)) return;
  const call = new Error(label);
  Error.captureStackTrace(call, wrapper);
  if (isExempt(call)) return;
  warned.add(label);
  emitWarning(
    "QUORATE_REAL_WORLD",
    `${label} was called in a simulation, so a seed may not reproduce its run; ${advice}`,
  );
}

function isExempt(error: Error): boolean {
  const frames = error.stack?.split("\n    at ").slice(1) ?? [];
  // Calls that Node makes internally, with no user code on the stack, are allowed.
  const caller = frames.find((frame) => !/^node:|\(node:/.test(frame));
  return caller === undefined || EXEMPT_CALLERS.test(caller);
}
