import { type Context, createContext, Script } from "node:vm";
import { type Clock, type Random, systemRandom } from "@quorate/runtime";
import { describeValue } from "@quorate/runtime/options/internal";
import type { ReplicationError } from "../../replication-error.ts";
import { refusal } from "../actions/refusal.ts";

/** `busy`: the work has used the processor, so it was not merely its process that was paused. */
export type Interruption = "busy" | "idle";

/** Calls `work`, and interrupts it after `limitMs`. Its `catch` and `finally` blocks then do not run. */
export type RunWithin = (limitMs: number, work: () => void) => Interruption | undefined;

interface Parts {
  readonly actionTimeoutMs: number;
  /** For the simulator, in which no real time passes. */
  readonly runWithin: RunWithin | undefined;
  readonly clock: Clock;
  readonly random: Random;
}

/** The limit of a trial run. It is below the election timeout, so the node stays in the cluster. */
const TRIAL_MS = 500;
/** A limit costs about 0.3 ms, so unsuspected work gets one at most once in this time. */
const SAMPLE_INTERVAL_MS = 40;
/** Work without a limit postpones the next one, which on a very busy node would rarely meet a loop. */
const POSTPONEMENT_MS = 4;
/** Time for a node to report that it has reached the limit. */
const REPORT_MS = 5_000;

/** Limits the time of actions and queries. */
export class Watchdog {
  readonly limitMs: number;
  readonly trialMs: number;
  readonly run: RunWithin;
  readonly #clock: Clock;
  #nextSampleMs = -Infinity;

  constructor({ actionTimeoutMs, runWithin, clock, random }: Parts) {
    this.limitMs = actionTimeoutMs;
    this.trialMs = actionTimeoutMs === Infinity ? Infinity : Math.min(TRIAL_MS, actionTimeoutMs);
    // With an injected random source, a run must be reproducible.
    const run = runWithin ?? (random === systemRandom ? runInVm : undefined);
    this.run = (limitMs, work) => (run && limitMs < Infinity ? run(limitMs, work) : void work());
    this.#clock = clock;
  }

  /** A node that is silent for longer has not been limited, or is down. */
  get longestSilenceMs(): number {
    return this.limitMs + REPORT_MS;
  }

  /** Returns the limit for work that nothing suspects, which is Infinity while the node is busy. */
  sample(): number {
    const nowMs = this.#clock.now();
    const isDue = nowMs >= this.#nextSampleMs;
    const postponedMs = isDue ? Infinity : this.#nextSampleMs + POSTPONEMENT_MS;
    this.#nextSampleMs = Math.min(postponedMs, nowMs + SAMPLE_INTERVAL_MS);
    return isDue ? this.limitMs : Infinity;
  }

  tooSlow(kind: "action" | "query", name: string): ReplicationError {
    const message = `the ${kind} ${describeValue(name)} did not return within ${this.limitMs} ms, and had no effect; look for an endless loop, or raise actionTimeoutMs`;
    return refusal("too-slow", message);
  }
}

/** Whether a debugger can attach. A limit would interrupt an action that is at a breakpoint. */
export function isDebuggable(): boolean {
  return (
    process.features.inspector && process.getBuiltinModule("node:inspector").url() !== undefined
  );
}

let vm: { readonly script: Script; readonly context: Context } | undefined;

function runInVm(limitMs: number, work: () => void): Interruption | undefined {
  const { script, context } = (vm ??= { script: new Script("work()"), context: createContext() });
  const before = process.threadCpuUsage();
  context["work"] = work;
  try {
    script.runInContext(context, { timeout: Math.ceil(limitMs), displayErrors: false });
    return undefined;
  } catch (error) {
    if ((error as { code?: unknown } | undefined)?.code !== "ERR_SCRIPT_EXECUTION_TIMEOUT")
      throw error;
    const { user, system } = process.threadCpuUsage(before);
    return (user + system) / 1_000 >= limitMs / 2 ? "busy" : "idle";
  } finally {
    context["work"] = undefined;
  }
}
