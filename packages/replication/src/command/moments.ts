import { describeValue } from "@quorate/runtime/options/internal";
import { POSITION_RULE } from "../replicate/entries/position.ts";
import type { Moment } from "../replicate/operator/protocol.ts";
import { usageError } from "./command-line.ts";
import type { Flags } from "./command.ts";

const UNIT_MS: Readonly<Record<string, number>> = { s: 1e3, m: 60e3, h: 3_600e3, d: 86_400e3 };
const TIME = /^(\d{4}-\d\d-\d\d)?[T ]?(?:(\d\d:\d\d(?::\d\d(?:\.\d+)?)?)(Z|[+-]\d\d:\d\d)?)?$/;
const FORMS = "a time such as 2027-01-09T16:17:05Z or 16:17, an age such as 15m, 2h or 3d";

/** Returns the moment that `--at` or `--before` names. */
export function chosenMoment({ at, before }: Flags, words: string): Moment | undefined {
  if (at !== undefined && before !== undefined)
    throw usageError("pass either --at or --before", words);
  if (before !== undefined) return { ...parseMoment("before", before, words), isBefore: true };
  return at === undefined ? undefined : parseMoment("at", at, words);
}

/** Parses a position, or a time in the past. */
export function parseMoment(flag: string, text: string, words: string): Moment {
  if (POSITION_RULE.accepts(text)) return { position: text };
  const timeMs = parseTime(flag, text, words, `${FORMS}, or a whole position`);
  if (timeMs <= Date.now()) return { timeMs };
  throw usageError(`--${flag} is ${new Date(timeMs).toISOString()}, which is in the future`, words);
}

/** @param forms What the flag accepts, for the error. */
export function parseTime(
  flag: string,
  text: string,
  words: string,
  forms: string = FORMS,
): number {
  const timeMs = timeAt(text, Date.now());
  if (timeMs >= 0) return timeMs;
  throw usageError(`--${flag} ${describeValue(text)} must be ${forms}`, words);
}

function timeAt(text: string, nowMs: number): number {
  const [, count, unit] = /^(\d+)([smhd])$/.exec(text) ?? [];
  if (unit) return Math.max(0, nowMs - Number(count) * UNIT_MS[unit]!);
  const [, date, time, zone = ""] = TIME.exec(text) ?? [];
  if (!date && !time) return Number.NaN;
  const offsetMs = zone ? 0 : new Date(nowMs).getTimezoneOffset() * 60e3;
  const today = new Date(nowMs - offsetMs).toISOString().slice(0, 10);
  return Date.parse(`${date ?? today}T${time ?? "00:00"}${zone}`);
}
