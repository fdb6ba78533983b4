import { type Cell, type Mark, written } from "./cell.ts";
import type { Operation } from "./operation.ts";
import type { RegisterOutcome } from "./outcome.ts";

/** The outcome that an operation gets once its ballot has chosen a value. */
export interface Settlement {
  readonly operation: Operation;
  readonly outcome: RegisterOutcome<unknown>;
}

/** The result of applying a batch of operations to a cell. */
export interface DecidedBatch {
  /** The original cell object if no operation changed it. */
  readonly cell: Cell | undefined;
  readonly settlements: readonly Settlement[];
}

/**
 * Applies operations to one key in order. Each change gets its own mark, so that no two values
 * share a version. The cell stores the last mark.
 *
 * @param forgotten See `written`.
 */
export function decideBatch(
  before: Cell | undefined,
  operations: readonly Operation[],
  nextMark: () => Mark,
  forgotten: number,
): DecidedBatch {
  let value = before?.value;
  let mark = before?.marks[0];
  let isChanged = false;
  const settlements: Settlement[] = [];
  for (const operation of operations) {
    const decision = operation.decide({ value, mark });
    switch (decision.kind) {
      case "refuse":
        settlements.push({ operation, outcome: decision.outcome });
        break;
      case "keep":
        settlements.push({ operation, outcome: { kind: "committed", result: decision.result } });
        break;
      case "change": {
        isChanged = true;
        value = decision.value;
        mark = nextMark();
        const result = decision.result(mark);
        settlements.push({ operation, outcome: { kind: "committed", result } });
      }
    }
  }
  const cell = isChanged ? written(before, value, mark!, forgotten) : before;
  return { cell, settlements };
}
