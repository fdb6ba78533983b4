import type { Accumulator } from "./accumulators.ts";
import type { Operator } from "./dataflow.ts";
import {
  type Emit,
  isSameValue,
  keyOf,
  negativeCount,
  outlineOfRow,
  type Row,
  type Value,
  valueAt,
} from "./rows.ts";
import type { StateSize } from "./state-size.ts";

export interface AggregateDefinition {
  readonly name: string;
  /** Unset for `count(*)`. */
  readonly column: string | undefined;
  /** Further columns that the accumulator reads from the row. */
  readonly reads?: readonly string[];
  readonly create: (size: StateSize) => Accumulator;
}

interface Group {
  readonly key: unknown;
  readonly accumulators: readonly Accumulator[];
  /** The grouping columns, and the aggregates if `isEmitted`. */
  row: Row;
  /** Whether `row` is in the output, so that the next result must replace it. */
  isEmitted: boolean;
  /** The number of input rows in the group. At 0, the next flush removes a group with a key. */
  rows: number;
}

/** Emits each changed group once per flush. Without grouping columns, there is always one row. */
export class Grouping implements Operator {
  readonly inputs: readonly Emit[] = [
    (row, weight, before) => {
      if (before && this.#readsSame(row, before)) return;
      this.#add(row, weight);
      if (before) this.#add(before, -weight);
    },
  ];
  /** All columns that affect the result. An update of other columns is ignored. */
  readonly #reads: readonly string[];
  readonly #columns: readonly string[];
  readonly #aggregates: readonly AggregateDefinition[];
  readonly #emit: Emit;
  readonly #size: StateSize;
  readonly #groups = new Map<unknown, Group>();
  readonly #changed = new Set<Group>();

  constructor(
    columns: readonly string[],
    aggregates: readonly AggregateDefinition[],
    emit: Emit,
    size: StateSize,
  ) {
    this.#columns = columns;
    this.#aggregates = aggregates;
    this.#reads = [...columns, ...aggregates.flatMap(({ column, reads }) => column ?? reads ?? [])];
    this.#emit = emit;
    this.#size = size;
    if (columns.length === 0) this.#changed.add(this.#groupOf({}));
  }

  flush(): void {
    for (const group of this.#changed) {
      const row = group.rows > 0 || this.#columns.length === 0 ? this.#resultOf(group) : undefined;
      if (row) this.#emit(row, 1, group.isEmitted ? group.row : undefined);
      else if (group.isEmitted) this.#emit(group.row, -1);
      if (row) {
        group.row = row;
        group.isEmitted = true;
      } else {
        this.#size.remove(group.key, 2 + this.#aggregates.length);
        this.#groups.delete(group.key);
      }
    }
    this.#changed.clear();
  }

  #readsSame(row: Row, before: Row): boolean {
    for (const column of this.#reads) if (!isSameValue(row[column]!, before[column]!)) return false;
    return true;
  }

  #add(row: Row, weight: number): void {
    const group = this.#groupOf(row);
    group.rows += weight;
    if (group.rows < 0) throw negativeCount();
    this.#changed.add(group);
    let at = 0;
    for (const { column } of this.#aggregates) {
      const value = column === undefined ? true : valueAt(row, column);
      if (value !== null) group.accumulators[at]!.add(value, weight, row);
      at++;
    }
  }

  #groupOf(row: Row): Group {
    const key = keyOf(row, this.#columns);
    const known = this.#groups.get(key);
    if (known) return known;
    this.#size.add(key, 2 + this.#aggregates.length);
    const group = {
      key,
      accumulators: this.#aggregates.map(({ create }) => create(this.#size)),
      row: Object.fromEntries(this.#columns.map((column) => [column, row[column]!])),
      isEmitted: false,
      rows: 0,
    };
    this.#groups.set(key, group);
    return group;
  }

  #resultOf({ row, accumulators }: Group): Row {
    const result: Record<string, Value> = { ...row };
    for (const [at, { name }] of this.#aggregates.entries())
      result[name] = accumulators[at]!.result(() => outlineOfRow(row, this.#columns));
    return result;
  }
}
