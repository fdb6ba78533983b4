// Records which of a group's finished jobs became dead letters.
import type { BuriedJobs, Position } from "./state.ts";

/** Per group and partition. */
export const REMEMBERED_DEAD_LETTERS = 10_000;

/** Starts the record if necessary. It is complete only for the messages that are still unread. */
export function trackBuried(position: Position): BuriedJobs {
  const completeFrom = position.ahead?.offset ?? position.resetOffset ?? position.offset;
  return (position.buried ??= { completeFrom, offsets: [] });
}

export function recordBuried(position: Position, offset: number): void {
  const buried = trackBuried(position);
  if (buried.offsets.push(offset) > REMEMBERED_DEAD_LETTERS)
    buried.completeFrom = Math.max(buried.completeFrom, buried.offsets.shift()! + 1);
}

/** Whether a finished job became a dead letter, or undefined if the record does not cover it. */
export function wasBuried(position: Position | undefined, offset: number): boolean | undefined {
  const { offsets = [], completeFrom = Infinity } = position?.buried ?? {};
  if (offsets.includes(offset)) return true;
  return offset >= completeFrom ? false : undefined;
}
