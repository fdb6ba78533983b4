import type { Operation } from "../../history/operation.ts";

/** The position of an operation's bar. */
export interface Bar {
  readonly operation: Operation;
  /** The 0-based lane index, from the top. */
  readonly lane: number;
  /** The 0-based column of the call. */
  readonly from: number;
  /** The column of the return, or `null` if the operation never returned. */
  readonly to: number | null;
}

export interface Lanes {
  readonly bars: readonly Bar[];
  /** The client of each lane. A client with overlapping operations has several adjacent lanes. */
  readonly clients: readonly string[];
  readonly columns: number;
}

/**
 * Assigns operations to lanes, with clients in the order of their first calls. Each distinct time
 * gets one column of equal width, because only the order matters and durations can differ a
 * millionfold.
 */
export function lanesOf(operations: readonly Operation[]): Lanes {
  const byCall = operations.toSorted((a, b) => a.call - b.call);
  const times = new Set(byCall.flatMap((each) => [each.call, each.return ?? each.call]));
  const columnOf = new Map([...times].sort((a, b) => a - b).map((time, column) => [time, column]));
  const lanes: { readonly client: string; time: number; readonly bars: Bar[] }[] = [];
  for (const operation of byCall) {
    const { client, call, return: returned } = operation;
    let lane = lanes.find((each) => each.client === client && each.time < call);
    if (!lane) {
      lane = { client, time: 0, bars: [] };
      const last = lanes.findLastIndex((each) => each.client === client);
      lanes.splice(last < 0 ? lanes.length : last + 1, 0, lane);
    }
    lane.time = returned ?? Infinity;
    const to = returned === null ? null : (columnOf.get(returned) ?? 0);
    lane.bars.push({ operation, lane: 0, from: columnOf.get(call) ?? 0, to });
  }
  const bars = lanes.flatMap((each, lane) => each.bars.map((bar) => ({ ...bar, lane })));
  return { bars, clients: lanes.map((each) => each.client), columns: times.size };
}
