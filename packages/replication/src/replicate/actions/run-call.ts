import { type Random, seededRandom } from "@quorate/runtime";
import { randomInt, randomUUID } from "node:crypto";
import { requireThat } from "../../driver/node-options.ts";
import { ReplicationError } from "../../replication-error.ts";
import type { EventContext } from "../definition/contexts.ts";
import type { Program } from "../definition/definition.ts";
import { type EmittedEvent, EmittedEvents } from "../entries/emitted-events.ts";
import type { Batch, Call } from "../entries/entry.ts";
import type { StoredKey } from "../keys/stored-keys.ts";
import { type ActionResult, requireSynchronous, runAction } from "../state/run-action.ts";
import type { Size } from "../state/state-size.ts";
import type { Transaction } from "../state/transaction.ts";
import { ValueCopier } from "../state/value-copier.ts";
import type { WriteOutput } from "../state/write-encoder.ts";
import { describeThrown } from "../timers/failed-timers.ts";
import { TIMER_COMMANDS } from "../timers/timer-control.ts";
import { sizeOfTimer } from "../timers/timer-size.ts";
import {
  type ScheduledCall,
  TimerChanges,
  type Timers,
  type TimerWrite,
} from "../timers/timers.ts";
import type { Allowance } from "./allowance.ts";

/** Whether a call runs, is rejected with an error, or, only for a timer, stays pending. */
export type Verdict = undefined | ReplicationError | "skip";

/** What the calls of one batch run on. */
export interface BatchScope {
  readonly program: Program;
  readonly batch: Batch;
  readonly timers: Timers;
  readonly timeMs: number;
  readonly output: WriteOutput;
  readonly allowance?: Pick<Allowance, "admit"> | undefined;
  readonly begin: () => Transaction;
  /** Takes random values from the operating system, instead of deriving them from the call's ID. */
  readonly isUnpredictable?: boolean | undefined;
  /** Called before each call that would run its action. */
  readonly judge?: ((position: number, timer: ScheduledCall | undefined) => Verdict) | undefined;
  /** Same as the parameter of `runAction`. */
  readonly keepResult?: ((copy: unknown) => unknown) | undefined;
}

export interface CallResult extends ActionResult {
  /** False for a timer that cannot fire, a call whose idempotency key is in use, and one with a verdict. */
  readonly hasRun: boolean;
  readonly timers?: readonly TimerWrite[] | undefined;
  readonly events?: readonly EmittedEvent[] | undefined;
  readonly key?: StoredKey | undefined;
}

/** The timer changes and events of one action. */
interface ContextEffects {
  changes?: TimerChanges;
  emitted?: EmittedEvents;
  isFinished?: true;
}

const SKIPPED: CallResult = { threw: false, value: undefined, hasWrites: false, hasRun: false };

/** The result of a call whose action has not run. */
export function rejected(error: unknown): CallResult {
  return { threw: true, value: error, hasWrites: false, hasRun: false };
}

/** Runs call number `position` of a batch. A timer whose action throws becomes a failed timer. */
export function runCall(scope: BatchScope, position: number): CallResult {
  const call = scope.batch.calls[position]!;
  const timer = call[2] === undefined ? undefined : timerOf(scope, call);
  if (call[2] !== undefined && !timer) return SKIPPED;
  const verdict = scope.judge?.(position, timer);
  if (verdict === "skip") return SKIPPED;
  if (!timer) return verdict ? rejected(verdict) : run(scope, position, call[1]);
  const fired = { kind: "fire", name: timer.name } as const;
  scope.timers.apply(fired);
  // The action may change its arguments, which still belong to the stored timer.
  const result = verdict
    ? rejected(verdict)
    : run(scope, position, new ValueCopier().copy(timer.args, "the arguments"), timer);
  if (!result.threw) return { ...result, timers: [fired, ...(result.timers ?? [])] };
  const error = describeThrown(result.value);
  const failed = { kind: "fail", timer, atMs: scope.timeMs, error } as const;
  scope.timers.apply(failed);
  return { ...result, timers: [fired, failed] };
}

/**
 * Returns the timer that a call fires, if it is still pending, due and the earliest. In place of
 * arguments, such a call lists the actions that its proposer does not have, whose timers may be
 * overtaken.
 */
function timerOf(
  { timers, timeMs }: BatchScope,
  [action, ignored, name]: Call,
): ScheduledCall | undefined {
  const timer = timers.get(name!);
  const isDue = timer?.action === action && timer.atMs <= timeMs;
  return isDue && timers.isNext(timer, ignored) ? timer : undefined;
}

function run(
  scope: BatchScope,
  position: number,
  args: readonly unknown[],
  fired?: ScheduledCall,
): CallResult {
  const [name, , timer] = scope.batch.calls[position]!;
  const action = scope.program.actions.get(name);
  const effects: ContextEffects = {};
  const context = createContext(scope, position, effects);
  const invoke = (view: object): unknown =>
    action
      ? action.call(context, view, ...args)
      : TIMER_COMMANDS.get(name)?.(timerChangesOf(scope, effects), args[0] as string);
  // A timer has no caller, so its result is not copied.
  const fire = (view: object): void => void requireSynchronous(invoke(view), "an action");
  const admit = (growth: Size): void => {
    effects.changes?.addSizeTo(growth);
    if (fired) growth.add(sizeOfTimer(fired.name, fired.args), -1);
    scope.allowance?.admit(growth);
  };
  const { threw, value, hasWrites } = runAction(
    scope.begin(),
    timer === undefined ? invoke : fire,
    scope.output,
    scope.keepResult,
    action && admit,
  );
  effects.isFinished = true;
  const timers = threw ? undefined : effects.changes?.commit();
  const events = threw ? undefined : effects.emitted?.all;
  return { threw, value, hasWrites, hasRun: true, timers, events };
}

function timerChangesOf({ timers, program }: BatchScope, effects: ContextEffects): TimerChanges {
  requireThat(!effects.isFinished, "timers cannot change after the action has returned");
  return (effects.changes ??= new TimerChanges(timers, program));
}

/** Returns 53 random bits as a fraction. `randomInt` gives at most 48 at a time. */
function secureRandom(): number {
  return (randomInt(2 ** 26) * 2 ** 27 + randomInt(2 ** 27)) / 2 ** 53;
}

function createContext(
  scope: BatchScope,
  position: number,
  effects: ContextEffects,
): EventContext<unknown> {
  const { caller, sequence, calls, memberWithoutTimers } = scope.batch;
  let stream: Random | undefined;
  const random = (): number =>
    (stream ??= seededRandom(`${caller}/${sequence}/${position}`)).next();
  const digit = (placeholder: string): string => {
    const value = placeholder === "x" ? 16 * random() : 8 + 4 * random();
    return Math.floor(value).toString(16);
  };
  return {
    now: scope.timeMs,
    random: scope.isUnpredictable ? secureRandom : random,
    randomUUID: scope.isUnpredictable
      ? randomUUID
      : () => "xxxxxxxx-xxxx-4xxx-yxxx-xxxxxxxxxxxx".replace(/[xy]/g, digit),
    schedule(name, at, action, ...args) {
      if (memberWithoutTimers !== undefined && calls[position]![2] === undefined) {
        const reason = `${memberWithoutTimers} runs a release of Quorate that has no timers; upgrade it`;
        throw new ReplicationError("unavailable", `cannot schedule a timer: ${reason}`);
      }
      timerChangesOf(scope, effects).schedule(name, at, action, args);
    },
    cancel: (name) => timerChangesOf(scope, effects).cancel(name),
    emit(topic, event) {
      requireThat(
        scope.program.hasEvents,
        "this.emit() needs the property events in the definition",
      );
      requireThat(!effects.isFinished, "an event cannot be emitted after the action has returned");
      (effects.emitted ??= new EmittedEvents()).add(topic, event);
    },
  };
}
