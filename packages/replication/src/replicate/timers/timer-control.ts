/** Access to timers from outside an action: by an operator, for a new state and in a migration. */
import { is, messageOf, type OptionRules } from "@quorate/runtime/options/internal";
import { ReplicationError, validate } from "../../replication-error.ts";
import type { TimerFilter, TimerInfo, TimerSetup } from "../definition/contexts.ts";
import type { Program } from "../definition/definition.ts";
import { requireSynchronous, runQuery } from "../state/run-action.ts";
import { deepCopy } from "../state/value-copier.ts";
import { type ScheduledCall, TimerChanges, Timers } from "./timers.ts";

/** An operator's access to the timers. `list` is a read, and the other methods are calls. */
export interface TimerControl {
  /** Returns the pending timers in the order of scheduling, and then the failed ones. */
  list(filter?: TimerFilter): Promise<TimerInfo[]>;
  /**
   * Makes the failed timers of this name pending again, and returns whether there were any. If the
   * name is in use, they get a suffix such as `#2`.
   */
  rerun(name: string): Promise<boolean>;
  /** Cancels a timer, and returns whether it was pending. */
  cancel(name: string): Promise<boolean>;
  /** Deletes the failed timers of this name, and returns whether there were any. */
  discard(name: string): Promise<boolean>;
  /**
   * Reruns the timers that have failed so far, and returns the number of their names. After
   * `outcome-unknown`, some may be pending again; call it once more for the others.
   */
  rerunAll(filter?: Pick<TimerFilter, "prefix">): Promise<number>;
  /** Same as `rerunAll`, but deletes them. */
  discardAll(filter?: Pick<TimerFilter, "prefix">): Promise<number>;
}

type Command = (changes: TimerChanges, name: string) => boolean;

const FILTER_RULES: OptionRules<TimerFilter> = { prefix: is.string, failed: is.boolean };
/** The calls that `rerunAll` and `discardAll` have in flight. */
const NAMES_AT_ONCE = 1_000;
/** Stored in the log, in place of the name of an action. */
const RERUN = "quorate:rerunTimer";
const CANCEL = "quorate:cancelTimer";
export const DISCARD = "quorate:discardTimer";

export const TIMER_COMMANDS: ReadonlyMap<string, Command> = new Map<string, Command>([
  [RERUN, (changes, name) => changes.rerun(name)],
  [CANCEL, (changes, name) => changes.cancel(name)],
  [DISCARD, (changes, name) => changes.discard(name)],
]);

export function createTimerControl(
  read: () => Promise<readonly ScheduledCall[]>,
  call: (command: string, args: unknown[]) => Promise<unknown>,
): TimerControl {
  const sender =
    (command: string) =>
    async (name: string): Promise<boolean> => {
      validate.argument("the name of a timer", name, is.nonEmptyString);
      return (await call(command, [name])) as boolean;
    };
  const bulkSender =
    (method: string, command: string) =>
    async (filter?: Pick<TimerFilter, "prefix">): Promise<number> => {
      const { prefix } = validate.options(`timers.${method}`, filter, { prefix: is.string });
      const failed = selectTimers(await read(), { prefix, failed: true });
      const names = [...new Set(failed.map(({ failure }) => failure!.name))];
      let count = 0;
      try {
        for (let at = 0; at < names.length; at += NAMES_AT_ONCE) {
          const found = await Promise.all(names.slice(at, at + NAMES_AT_ONCE).map(sender(command)));
          count += found.filter(Boolean).length;
        }
      } catch (cause) {
        const message = `timers.${method}() may have changed only some timers: ${messageOf(cause)}`;
        throw new ReplicationError("outcome-unknown", message, { cause });
      }
      return count;
    };
  return {
    list: async (filter) => listTimers(await read(), filter),
    rerun: sender(RERUN),
    cancel: sender(CANCEL),
    discard: sender(DISCARD),
    rerunAll: bulkSender("rerunAll", RERUN),
    discardAll: bulkSender("discardAll", DISCARD),
  };
}

export function listTimers(stored: readonly ScheduledCall[], filter?: TimerFilter): TimerInfo[] {
  return selectTimers(stored, filter).map((timer) => {
    const { action, args, failure } = timer;
    const { name, atMs } = failure ?? timer;
    const info = { name, atMs, action, args: deepCopy(args) };
    return failure
      ? { ...info, failure: { atMs: failure.failedAtMs, error: failure.error } }
      : info;
  });
}

export function selectTimers(
  stored: readonly ScheduledCall[],
  filter?: TimerFilter,
): ScheduledCall[] {
  const { prefix = "", failed } = validate.options("timers.list", filter, FILTER_RULES);
  return stored.filter(
    ({ name, failure }) =>
      (failure?.name ?? name).startsWith(prefix) && failed !== (failure === undefined),
  );
}

/** Runs the program's `setUpTimers`. Returns `stored` itself if that changes nothing. */
export function setUpTimers(
  program: Program,
  state: object,
  stored: readonly ScheduledCall[],
  fromVersion: number,
  now: number,
): readonly ScheduledCall[] {
  const setUp = program.setUpTimers;
  if (!setUp) return stored;
  const timers = new Timers(program, stored);
  const changes = new TimerChanges(timers, program, true);
  const setup: TimerSetup = {
    now,
    list: (filter) => listTimers(stored, filter),
    schedule: (name, at, action, ...args) => changes.schedule(name, at, action, args),
    cancel: (name) => changes.cancel(name),
    discard: (name) => changes.discard(name),
  };
  runQuery(
    state,
    (view) => void requireSynchronous(setUp(setup, view, fromVersion), "setUpTimers"),
  );
  return changes.commit().length > 0 ? timers.all() : stored;
}
