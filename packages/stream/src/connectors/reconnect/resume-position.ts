import { is, type OptionRules } from "@quorate/runtime/options/internal";
import type { SourceContext } from "../../graph/connector.ts";
import { StreamError } from "../../base/stream-error.ts";
import { foreignPosition } from "../shared/failures.ts";

/** The position of a source whose server can resume after a given record. Stored in checkpoints. */
export interface ResumePosition<P = unknown> {
  /** The position to request from the server. If `undefined`, the server chooses where to start. */
  readonly after: P | undefined;
  /** Number of records since `after` that carried no position. */
  readonly unmarked: number;
}

/** Options for a source that cannot always resume. */
export interface LossOptions {
  /**
   * Reconnecting after records that carried no position may leave a gap. `"fail"` then fails with
   * `position-lost`, and `"go-on"` continues with whatever the server sends.
   *
   * @default "fail"
   */
  readonly afterLoss?: "fail" | "go-on";
}

export const LOSS_RULES: OptionRules<LossOptions> = { afterLoss: is.oneOf("fail", "go-on") };

/**
 * Returns the checkpointed position, or the position after `from` if there is none.
 *
 * @throws {StreamError} `incompatible-state`
 */
export function startPosition<P>(
  source: string,
  { id, positions }: SourceContext,
  from: P | undefined,
): ResumePosition<P> {
  const position = (positions.get("") ?? { after: from, unmarked: 0 }) as ResumePosition<P>;
  if (typeof position.unmarked !== "number") throw foreignPosition(source, id);
  return position;
}

/** Whether the server can send everything after a position again. */
export function canResume(position: unknown): boolean {
  const { after, unmarked } = (position ?? {}) as Partial<ResumePosition>;
  return after !== undefined && unmarked === 0;
}

/**
 * Checks that a connection at this position continues without a gap.
 *
 * @param hasRead Whether this process has read records before, possibly without a checkpoint.
 * @throws {StreamError} `position-lost`
 */
export function checkNothingLost(
  url: string,
  { after, unmarked }: ResumePosition,
  hasRead: boolean,
  { afterLoss = "fail" }: LossOptions,
): void {
  if (afterLoss === "go-on") return;
  if (unmarked === 0 && (after !== undefined || !hasRead)) return;
  const reason =
    unmarked > 0
      ? `the last ${unmarked} records had no ID or position`
      : "no checkpoint has a position, and the from option is not set";
  const advice = 'To continue with a possible gap, set afterLoss: "go-on"';
  throw new StreamError("position-lost", `cannot resume ${url}: ${reason}. ${advice}`);
}
