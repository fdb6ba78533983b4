import { is, type Rule } from "@quorate/runtime/options/internal";

/** How much of its history a cluster keeps. */
export interface HistoryOptions {
  /**
   * The window that can be read and restored, in milliseconds. The default is four days.
   *
   * @default 345_600_000
   */
  readonly keepMs?: number | undefined;
  /**
   * Size of the history on each node, in bytes. It also takes at most half of the disk space that
   * the log leaves. The location of the backups keeps the whole window regardless.
   *
   * @default 4_294_967_296
   */
  readonly maxBytes?: number | undefined;
}

export interface HistoryLimits {
  readonly keepMs: number;
  readonly maxBytes: number;
}

export const DEFAULT_KEEP_MS = 345_600_000;

const LIMITS_RULE = is.options<HistoryOptions>({
  keepMs: is.integer({ min: 1_000 }),
  maxBytes: is.integer({ min: 1 }),
});
export const HISTORY_OPTION_RULE: Rule = { ...LIMITS_RULE, ...is.either(is.boolean, LIMITS_RULE) };

export function historyLimits(given: boolean | HistoryOptions): HistoryLimits | undefined {
  if (given === false) return undefined;
  const { keepMs = DEFAULT_KEEP_MS, maxBytes = 4 * 2 ** 30 } = given === true ? {} : given;
  return { keepMs, maxBytes };
}
