/** A state that records every action, and the checks of what its clients and listeners have seen. */
import { isDeepStrictEqual } from "node:util";
import type { ActionEvent, TimerContext } from "@quorate/replication/replicate";
import { withoutFrames } from "../without-frames.ts";

export interface Step {
  readonly action: "append" | "hold" | "release" | "expire";
  /** The ID of the call. An expiry has that of its hold. */
  readonly id: number;
  /** The name of a timer. */
  readonly name: string;
  readonly nowMs: number;
  readonly dueMs?: number;
  readonly wasPending?: boolean;
}

export interface Journal {
  /** The number of steps. It is encoded before the padding, and they are encoded after it. */
  count: number;
  readonly padding: string;
  readonly steps: Step[];
}

export type View = Omit<Journal, "padding">;
export type JournalEvent = ActionEvent<typeof journal.actions>;

function record(state: Journal, step: Step): number {
  state.steps.push(step);
  return state.count++;
}

function hold(this: TimerContext, state: Journal, id: number, name: string, delayMs: number) {
  const dueMs = this.now + delayMs;
  this.schedule(name, dueMs, "expire", id, name);
  return record(state, { action: "hold", id, name, nowMs: this.now, dueMs });
}

/** Each action returns the position of its step. */
export const journal = {
  actions: {
    hold,
    append(this: TimerContext, state: Journal, id: number, name: string): number {
      return record(state, { action: "append", id, name, nowMs: this.now });
    },
    release(this: TimerContext, state: Journal, id: number, name: string): number {
      const wasPending = this.cancel(name);
      return record(state, { action: "release", id, name, nowMs: this.now, wasPending });
    },
    expire(this: TimerContext, state: Journal, id: number, name: string): number {
      return record(state, { action: "expire", id, name, nowMs: this.now });
    },
    holdThenThrow(this: TimerContext, state: Journal, id: number, name: string): number {
      hold.call(this, state, id, name, 0);
      throw withoutFrames(new RangeError("planned"));
    },
  },
  queries: { view: ({ count, steps }: Journal): View => ({ count, steps }) },
};

export function checkPrefix(source: string, view: View, steps: readonly Step[]): void {
  if (isDeepStrictEqual(view.steps, steps.slice(0, view.count))) return;
  throw new Error(`${source} with ${view.count} steps is not a prefix of the final state`);
}

/** Replays the steps on a model of the timers, all of which must have run or been cancelled. */
export function checkTimers(source: string, steps: readonly Step[]): void {
  const pending = new Map<string, Step>();
  for (const step of steps) {
    const { action, id, name, nowMs, wasPending } = step;
    const timer = pending.get(name);
    if (action === "expire" && timer?.id !== id)
      throw new Error(`${source}: timer ${id} ran although it was not pending`);
    if (action === "expire" && nowMs < timer!.dueMs!)
      throw new Error(`${source}: timer ${id} ran early`);
    if (action === "expire" && [...pending.values()].some(({ dueMs }) => dueMs! < timer!.dueMs!))
      throw new Error(`${source}: timer ${id} ran before an earlier one`);
    if (action === "release" && wasPending !== (timer !== undefined))
      throw new Error(`${source}: cancel() returned ${wasPending} in call ${id}`);
    if (action === "hold") pending.set(name, step);
    else if (action !== "append") pending.delete(name);
  }
  for (const { id } of pending.values()) throw new Error(`${source}: timer ${id} never ran`);
}

/** Checks that each listener got every step after a gap's index, in order, until the next gap. */
export function checkListeners(
  listeners: readonly { readonly name: string; readonly events: readonly JournalEvent[] }[],
  steps: readonly Step[],
): void {
  const positions = new Map(steps.map(({ action, id }, at) => [`${action} ${id}`, at]));
  const indices = new Map<number | undefined, number>();
  for (const event of listeners.flatMap(({ events }) => events)) {
    if (event.kind === "action")
      indices.set(positions.get(`${event.action} ${event.args[0]}`), event.index);
  }
  for (const { name, events } of listeners) {
    let gapIndex = Infinity;
    let next: number | undefined;
    for (const event of events) {
      if (event.kind === "gap") {
        [gapIndex, next] = [event.index, undefined];
        continue;
      }
      const key = `${event.action} ${event.args[0]}`;
      const at = positions.get(key) ?? NaN;
      const isNext = next === undefined ? (indices.get(at - 1) ?? 0) <= gapIndex : at === next;
      if (!isNext || event.index <= gapIndex || event.index !== indices.get(at))
        throw new Error(`the listener on ${name} got ${key} out of order, at index ${event.index}`);
      if (event.timer !== (event.action === "expire" ? steps[at]!.name : undefined))
        throw new Error(`the listener on ${name} got ${key} with the wrong timer`);
      next = at + 1;
    }
  }
}
