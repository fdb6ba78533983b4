import { type Random, seededRandom } from "@quorate/runtime";
import { requireThat } from "../driver/node-options.ts";
import { ReplicationError } from "../replication-error.ts";
import type { Program } from "./definition.ts";
import type { Call } from "./entry.ts";
import { type CallResult, requireSynchronous, runAction } from "./run-action.ts";
import { mix } from "./state/digest.ts";
import { NO_EFFECT, withTimerHash } from "./state/effect.ts";
import { UNCHANGED } from "./state/transaction.ts";
import { ValueCopier } from "./state/value-copier.ts";
import { DISCARD, TIMER_COMMANDS } from "./timer-control.ts";
import { type ScheduledCall, TimerChanges, type Timers } from "./timers.ts";
import { EmittedEvents } from "./topics/emitted-events.ts";
import type { EventContext } from "./topics/topics.ts";
import { warnAboutReturnedCollection } from "./warnings.ts";

/** What the calls of one batch run on. */
export interface BatchScope {
  readonly program: Program;
  readonly state: object;
  readonly timers: Timers;
  readonly timeMs: number;
  /** Identifies the batch, and seeds the random numbers of its calls. */
  readonly seed: string;
  /** Same as in `Batch`. If set, only an action that a timer has fired may schedule. */
  readonly memberWithoutTimers?: string | undefined;
  readonly wantsResults: boolean;
  /** Called with each object of the state before an action can change it. */
  readonly onTouch?: ((object: object) => void) | undefined;
}

const SKIPPED: CallResult = {
  threw: false,
  value: undefined,
  digest: UNCHANGED,
  effect: NO_EFFECT,
};

/**
 * Returns the timer that a call fires, if it is still pending, due and the earliest. In place of
 * arguments, such a call lists the actions that its proposer does not have, whose timers may be
 * overtaken.
 */
export function timerOf(
  { timers, timeMs }: BatchScope,
  [action, ignored, name]: Call,
): ScheduledCall | undefined {
  const timer = name === undefined ? undefined : timers.get(name);
  const isDue = timer?.action === action && timer.atMs <= timeMs;
  return isDue && timers.isNext(timer, ignored) ? timer : undefined;
}

/** Runs call number `position` of a batch. A timer whose action throws becomes a failed timer. */
export function runCall(scope: BatchScope, call: Call, position: number): CallResult {
  const timer = timerOf(scope, call);
  // The call names a timer that cannot fire, for example because it has already run.
  if (call[2] !== undefined && !timer) return SKIPPED;
  if (timer) scope.timers.set(timer.name, undefined);
  // The action may change its arguments while a snapshot is still reading the timer.
  const copier = timer && new ValueCopier();
  const args = timer ? copier!.copy(timer.args, "the arguments") : call[1];
  const action = scope.program.actions.get(call[0]);
  const { context, finish } = createContext(scope, position, timer !== undefined);
  const run = (view: object): unknown =>
    action
      ? action.call(context, view, ...args)
      : TIMER_COMMANDS.get(call[0])?.(context, scope.timers, args[0] as string);
  // A timer has no caller, so only its error is copied.
  const runTimer = timer && ((view: object) => void requireSynchronous(run(view), "an action"));
  const result = runAction(
    scope.state,
    runTimer ?? run,
    scope.wantsResults || !!timer,
    scope.onTouch,
  );
  if (result.mayBeResultOfWrite) warnAboutReturnedCollection(call[0], action!, result.value);
  if (timer && result.isRolledBack) {
    scope.timers.failed.add(timer, copier!.bytes, scope.timeMs, result.value);
  }
  const { changes, emitted } = finish();
  const scheduled = result.isRolledBack ? 0 : (changes?.commit() ?? 0);
  // A discard always counts as a change, because replicas may have different failed timers.
  const removed = call[0] === DISCARD ? args[0] : timer?.name;
  const hash = removed === undefined ? scheduled : mix(scheduled, removed);
  const events = emitted && !result.isRolledBack && { events: emitted.all };
  if (hash === 0) return events ? { ...result, ...events } : result;
  return {
    ...result,
    ...events,
    digest: mix(result.digest, hash),
    effect: withTimerHash(result.effect, hash),
  };
}

/** The timer changes and events of one action. */
interface ContextEffects {
  changes?: TimerChanges;
  emitted?: EmittedEvents;
}

function createContext(
  { program, timers, timeMs: now, seed, memberWithoutTimers }: BatchScope,
  position: number,
  isTimer: boolean,
): { context: EventContext<unknown>; finish: () => ContextEffects } {
  let stream: Random | undefined;
  const effects: ContextEffects = {};
  let isFinished = false;
  const random = (): number => (stream ??= seededRandom(`${seed}/${position}`)).next();
  const digit = (placeholder: string): string => {
    const value = placeholder === "x" ? 16 * random() : 8 + 4 * random();
    return Math.floor(value).toString(16);
  };
  const changeTimers = (): TimerChanges => {
    if (!isFinished) return (effects.changes ??= new TimerChanges(timers, program));
    throw new ReplicationError(
      "invalid-option",
      "timers cannot change after the action has returned",
    );
  };
  const context: EventContext<unknown> = {
    now,
    random,
    randomUUID: () => "xxxxxxxx-xxxx-4xxx-yxxx-xxxxxxxxxxxx".replace(/[xy]/g, digit),
    schedule(name, at, action, ...args) {
      if (memberWithoutTimers !== undefined && !isTimer) {
        const reason = `${memberWithoutTimers} runs a release of Quorate that has no timers; upgrade it`;
        throw new ReplicationError("unavailable", `cannot schedule a timer: ${reason}`);
      }
      changeTimers().schedule(name, at, action, args);
    },
    cancel: (name) => changeTimers().cancel(name),
    emit(topic, event) {
      requireThat(program.hasEvents, "this.emit() needs the property events in the definition");
      requireThat(!isFinished, "an event cannot be emitted after the action has returned");
      (effects.emitted ??= new EmittedEvents()).add(topic, event);
    },
  };
  const finish = (): ContextEffects => {
    isFinished = true;
    return effects;
  };
  return { context, finish };
}
