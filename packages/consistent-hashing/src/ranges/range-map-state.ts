import { describeValue } from "@quorate/runtime/options/internal";
import { checkedName } from "../node.ts";
import { checkFormat, invalidState } from "../state.ts";
import { compareKeys, type KeyRange } from "./key-range.ts";

const STATE_VERSION = 1;
const HEX = /^[0-9a-f]*$/;

/** The saved state of a range map, as plain data. */
export interface RangeMapState {
  readonly format: "quorate-range-map";
  readonly version: number;
  /** The ranges in key order. Each ends where the next starts. `start` is hexadecimal. */
  readonly ranges: readonly {
    readonly start: string;
    readonly node: string;
    readonly epoch: number;
  }[];
}

export function stateOf(ranges: Iterable<KeyRange>): RangeMapState {
  const saved = Array.from(ranges, ({ start, node, epoch }) => ({
    start: hex(start),
    node,
    epoch,
  }));
  return { format: "quorate-range-map", version: STATE_VERSION, ranges: saved };
}

/** @throws {ConsistentHashingError} `invalid-state` */
export function checkedRanges(state: RangeMapState, maxRanges: number): readonly KeyRange[] {
  checkFormat(state, "quorate-range-map", STATE_VERSION);
  const { ranges } = state;
  if (!Array.isArray(ranges) || ranges.length === 0 || ranges.length > maxRanges) {
    throw invalidState(
      `ranges must be an array of 1 to ${maxRanges} ranges, not ${describeValue(ranges)}`,
    );
  }
  const starts = Array.from(state.ranges, (range, index) => parseStart(range?.start, index));
  if ((starts[0] as Uint8Array).length > 0) throw invalidState('ranges[0].start must be ""');
  return state.ranges.map(({ node, epoch }, index) => {
    const start = starts[index] as Uint8Array;
    const end = starts[index + 1];
    if (end !== undefined && compareKeys(start, start.length, end) >= 0) {
      throw invalidState(`ranges[${index + 1}] must start after ranges[${index}]`);
    }
    if (!(Number.isSafeInteger(epoch) && epoch >= 1)) {
      throw invalidState(
        `ranges[${index}].epoch must be an integer of at least 1, not ${describeValue(epoch)}`,
      );
    }
    return { start, end, node: parseNode(node, index), epoch };
  });
}

function parseNode(node: unknown, index: number): string {
  try {
    return checkedName(node);
  } catch (cause) {
    throw invalidState(`ranges[${index}].node is not a valid node name`, { cause });
  }
}

function hex(key: Uint8Array): string {
  return Array.from(key, (byte) => byte.toString(16).padStart(2, "0")).join("");
}

function parseStart(digits: unknown, index: number): Uint8Array {
  if (typeof digits !== "string" || digits.length % 2 !== 0 || !HEX.test(digits)) {
    throw invalidState(
      `ranges[${index}].start must be bytes in lowercase hexadecimal, not ${describeValue(digits)}`,
    );
  }
  return Uint8Array.from({ length: digits.length / 2 }, (_, at) =>
    Number.parseInt(digits.slice(2 * at, 2 * at + 2), 16),
  );
}
