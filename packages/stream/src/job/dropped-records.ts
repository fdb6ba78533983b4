import { emitWarning } from "@quorate/runtime/internal";
import { type DroppedRecords, sumDropped } from "./operator-counts.ts";
import { describeTime } from "../base/warnings.ts";

/** The records that one source or operator dropped. */
export interface OperatorDrops extends DroppedRecords {
  /** Why the first invalid or skipped record was dropped, if that is known. */
  readonly reason?: string | undefined;
  /** The operator's watermark when a late record last arrived, in ms. */
  readonly watermarkMs?: number | undefined;
}

/** Counts by operator ID, for the operators that dropped records. */
export type DroppedByOperator = ReadonlyMap<string, OperatorDrops>;

/** The records that a run has dropped. Records that are replayed after a restart count once. */
export interface DropReport extends DroppedRecords {
  /** The sum of `late`, `invalid` and `skipped`. */
  readonly total: number;
  /** The counts of each source or operator that dropped records, by ID. */
  readonly operators: ReadonlyMap<string, OperatorDrops>;
}

export const DROP_KINDS: readonly (keyof DroppedRecords)[] = ["late", "invalid", "skipped"];

/** Longest part of a reason that a warning quotes. */
const MAX_REASON_CHARACTERS = 300;

/** Adds up the counts of several subtasks or attempts. */
export function dropReport(parts: readonly DroppedByOperator[]): DropReport {
  const operators = new Map<string, OperatorDrops>();
  for (const [id, drops] of parts.flatMap((part) => [...part])) {
    const before = operators.get(id);
    const reason = before?.reason ?? drops.reason;
    const sum = sumDropped(before ? [before, drops] : [drops]);
    const watermarkMs = drops.watermarkMs ?? before?.watermarkMs;
    operators.set(id, {
      ...sum,
      ...(reason !== undefined && { reason }),
      ...(watermarkMs !== undefined && { watermarkMs }),
    });
  }
  const sum = sumDropped(operators.values());
  return { ...sum, total: sum.late + sum.invalid + sum.skipped, operators };
}

/** Emits one process warning that lists the dropped records by operator, if there are any. */
export function warnOfDropped({ total, operators }: DropReport): void {
  if (total === 0) return;
  const details = [...operators].map(([id, drops]) => {
    const kinds = DROP_KINDS.filter((kind) => drops[kind] > 0);
    const reason = drops.reason?.slice(0, MAX_REASON_CHARACTERS);
    const example = reason ? ` (first: ${JSON.stringify(reason)})` : "";
    const { watermarkMs } = drops;
    const time = watermarkMs === undefined ? "" : ` (watermark: ${describeTime(watermarkMs)})`;
    return `${kinds.map((kind) => `${drops[kind]} ${kind}`).join(" and ")} in ${id}${time}${example}`;
  });
  const records = total === 1 ? "1 record" : `${total} records`;
  emitWarning("QUORATE_RECORDS_DROPPED", `the pipeline dropped ${records}: ${details.join("; ")}`, {
    count: total,
    operators: [...operators.keys()],
  });
}
