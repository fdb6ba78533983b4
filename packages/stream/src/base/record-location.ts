import { formatValue } from "./check-values.ts";

/** The place in a source from which a record was read. */
export interface RecordLocation {
  /** The ID of the source in the pipeline. */
  readonly source: string;
  readonly split: string;
  /**
   * The position before the record's batch, or `undefined` at the start of the split. Reading from
   * this position returns the record again.
   */
  readonly position: unknown;
  /** The zero-based index of the record among those read from `position`. */
  readonly index: number;
}

/** The parts of the built-in sources' positions that mean something to a user. */
interface KnownPosition {
  /** In a file: the byte offset, its line if known, and the first bytes that identify the file. */
  readonly at?: number;
  readonly line?: number;
  readonly head?: string;
  readonly inside?: { readonly from: Pick<KnownPosition, "at" | "line">; readonly skip: number };
  /** On a connection: the last event ID or position, and the records received since then. */
  readonly after?: unknown;
  readonly unmarked?: number;
}

/** Formats a place for a message, such as `record 3 after line 120 of a.csv (source orders)`. */
export function describePlace({ source, split, position, index }: RecordLocation): string {
  const input = split ? `${split} (source ${source})` : source;
  const known = Object(position) as KnownPosition;
  const { head, inside, after, unmarked } = known;
  const { at, line } = (typeof head === "string" && inside?.from) || known;
  let start = position === undefined ? undefined : formatPosition(position);
  let number = index + 1;
  if (typeof at === "number" && typeof head === "string") {
    number += inside?.skip ?? 0;
    if (at === 0) start = undefined;
    else start = line === undefined ? `byte ${at}` : `line ${line}`;
  } else if (typeof unmarked === "number") {
    start = after === undefined ? undefined : formatPosition(after);
    number += unmarked;
  }
  return `record ${number}${start === undefined ? "" : ` after ${start}`} of ${input}`;
}

function formatPosition(position: unknown): string {
  try {
    return JSON.stringify(position);
  } catch {
    // JSON cannot represent a bigint, such as an offset.
    return formatValue(position);
  }
}
