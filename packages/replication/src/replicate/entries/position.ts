/**
 * Names for the states of a store. All have a fixed width, so they sort as text.
 *
 * - A _mark_, `EPOCH-TIME-INDEX`, names the state after a log entry. A recovery reuses indices, but
 *   only at later times. The epoch increases at a restore from a backup, and when the time goes back.
 * - A _place_, `MARK-ORDINAL`, names the state after one call of that entry.
 * - A _position_, `PLACE-STORE`, is what users get.
 */
import { createHash } from "node:crypto";
import type { Rule } from "@quorate/runtime/options/internal";

export interface MarkParts {
  readonly epoch?: number | undefined;
  readonly timeMs: number;
  readonly index: number;
}

/** The ordinal of an entry's last change. Ordinals count back from it, so it also means "all". */
export const LAST = 0xfffffe;
/** The ordinal of the notice that an entry was lost in a recovery. */
export const LOST: number = LAST + 1;

export const MARK_PATTERN = "[\\da-f]{8}-[\\da-f]{12}-[\\da-f]{12}";
const MARK_LENGTH = 34;
const PLACE_LENGTH = 41;
const POSITION = new RegExp(`^${MARK_PATTERN}-[\\da-f]{6}-[\\da-f]{12}$`);

export const POSITION_RULE: Rule = {
  expected: "the position of a change",
  accepts: (value) => typeof value === "string" && POSITION.test(value),
};

const hex = (value: number, digits: number): string => value.toString(16).padStart(digits, "0");

export function formatMark({ epoch = 0, timeMs, index }: MarkParts): string {
  // V8 formats integers above 32 bits much more slowly.
  const time = Math.max(0, timeMs);
  const halves = hex(Math.floor(time / 2 ** 24), 6) + hex(Math.floor(time % 2 ** 24), 6);
  return `${hex(epoch, 8)}-${halves}-${hex(index, 12)}`;
}

/** Also takes a place or a position. */
export function partsOf(mark: string): MarkParts & { readonly epoch: number } {
  const field = (start: number, end: number): number => Number.parseInt(mark.slice(start, end), 16);
  return { epoch: field(0, 8), timeMs: field(9, 21), index: field(22, MARK_LENGTH) };
}

export const FIRST_MARK: string = formatMark({ timeMs: 0, index: 0 });

/** The mark in a place or a position. */
export function markIn(place: string): string {
  return place.slice(0, MARK_LENGTH);
}

export function ordinalIn(place: string): number {
  return Number.parseInt(place.slice(MARK_LENGTH + 1, PLACE_LENGTH), 16);
}

export function storeIn(position: string): string {
  return position.slice(PLACE_LENGTH + 1);
}

export function placeOf(mark: string, ordinal: number = LAST): string {
  return `${mark}-${hex(ordinal, 6)}`;
}

/** @param store The `digest` of the store ID. */
export function positionOf(place: string, store: string): string {
  return `${place}-${store}`;
}

/** Counts seconds, so that a restore of an older backup also follows all earlier restores. */
export function nextEpoch(epoch: number, nowMs: number): number {
  return Math.max(epoch + 1, Math.floor(nowMs / 1_000));
}

/** The time of a mark, a place or a position, for messages. */
export function timeIn(mark: string): string {
  return new Date(partsOf(mark).timeMs).toISOString();
}

/** Shortens an ID for names and positions. */
export function digest(id: string): string {
  return createHash("sha256").update(id).digest("hex").slice(0, 12);
}
