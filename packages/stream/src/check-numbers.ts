import { formatValue } from "./check-values.ts";
import { StreamError } from "./stream-error.ts";

/** Which numbers an option may be. */
export interface NumberRule {
  /** The least. */
  readonly from?: number;
  /** In place of `from`: less than all. */
  readonly above?: number;
  /** The most. @default Infinity */
  readonly to?: number;
  readonly isWhole?: boolean;
  readonly isFinite?: boolean;
}

/** What Node's timers and sockets take. */
export const NODE_LIMITS: NumberRule = { from: 1, to: 2 ** 31 - 1 };

/**
 * Numbers by the names of their options. NaN is never right, nor is what only looks like a number: text, a
 * Date, null. Infinity is, unless the rule says otherwise.
 *
 * @throws {StreamError} `invalid-option`
 */
export function checkNumbers(values: Readonly<Record<string, number>>, rule: NumberRule): void {
  for (const [name, value] of Object.entries(values)) {
    if (isRight(value, rule)) continue;
    throw new StreamError(
      "invalid-option",
      `${name} must be ${inWords(rule)}, not ${formatValue(value)}`,
    );
  }
}

function isRight(value: number, rule: NumberRule): boolean {
  const { from = -Infinity, above, to = Infinity, isWhole = false, isFinite = false } = rule;
  if (typeof value !== "number") return false;
  if (isWhole && !Number.isInteger(value)) return false;
  if (isFinite && !Number.isFinite(value)) return false;
  return value >= from && value <= to && (above === undefined || value > above);
}

function inWords({ from, above, to, isWhole, isFinite }: NumberRule): string {
  const kind = isWhole ? "a whole number" : isFinite ? "a finite number" : "";
  const least = above !== undefined ? `above ${above}` : from !== undefined ? `from ${from}` : "";
  const most = to === undefined || to === Infinity ? "" : `to ${to}`;
  return [kind, least, most].filter((words) => words !== "").join(" ");
}
