import { is, type OptionRules, type Rule } from "@quorate/runtime/options/internal";
import type { Batch } from "../../core/sources/batch.ts";
import type {
  Sink,
  SinkContext,
  SinkWriter,
  Source,
  SourceContext,
} from "../../graph/connector.ts";
import { validate } from "../../base/stream-error.ts";

export interface FromArrayOptions<T> {
  /**
   * Maximum records per batch, at least 1.
   *
   * @default 1024
   */
  readonly batchSize?: number;
  /**
   * Returns the split of a value. Each split is read in order, and the splits alternate batch by
   * batch. They are assigned to subtasks round-robin, in the order of their first values.
   *
   * @default one split, read by the first subtask
   */
  readonly splits?: (value: T) => string;
}

const RULES: OptionRules<FromArrayOptions<unknown>> = {
  batchSize: is.integer({ min: 1 }),
  splits: is.function,
};

/** Also accepts typed arrays. */
const SLICEABLE: Rule = {
  expected: "an array (for other iterables, use iterableSource)",
  accepts: (value) => typeof (value as unknown[] | undefined)?.slice === "function",
};

/** A replayable source that reads an array. A split's position is the number of values read. */
export function fromArray<T>(values: readonly T[], options: FromArrayOptions<T> = {}): Source<T> {
  validate.argument("the values of fromArray", values, SLICEABLE);
  const { batchSize = 1024, splits } = validate.options("fromArray", options, RULES);
  return {
    open: ({ subtask, subtasks, positions }: SourceContext) => {
      const all = splits ? Map.groupBy(values, (value) => splits(value)) : new Map([["", values]]);
      const assigned = [...all].filter((_, at) => at % subtasks === subtask);
      return readRoundRobin(assigned, positions, batchSize);
    },
  };
}

function* readRoundRobin<T>(
  splits: readonly (readonly [string, readonly T[]])[],
  positions: ReadonlyMap<string, unknown>,
  batchSize: number,
): Generator<Batch<T>> {
  let open = splits.map(([split, values]) => {
    return { split, values, at: (positions.get(split) as number | undefined) ?? 0 };
  });
  const isLast = ({ at, values }: (typeof open)[number]): boolean => at >= values.length;
  // Announce the splits first, so that none runs ahead. A single split needs no announcement.
  if (open.length > 1) {
    for (const cursor of open) {
      yield { records: [], split: cursor.split, position: cursor.at, isLast: isLast(cursor) };
    }
  }
  for (;;) {
    open = open.filter((cursor) => !isLast(cursor));
    if (open.length === 0) return;
    for (const cursor of open) {
      const { split, values, at } = cursor;
      const records = values.slice(at, at + batchSize);
      cursor.at += records.length;
      const positionBefore = (index: number): number => at + index;
      yield { records, split, position: cursor.at, positionBefore, isLast: isLast(cursor) };
    }
  }
}

/**
 * A transactional sink that collects records in memory. They survive restarts of the pipeline, but
 * not of the process. One instance may be used under several sink IDs.
 */
export class MemorySink<T> implements Sink<T> {
  readonly #committed: T[] = [];
  /** Prepared transactions, by sink ID and transaction name. */
  readonly #prepared = new Map<string, Map<unknown, readonly T[]>>();

  /** The committed records, in transaction order. */
  get committed(): readonly T[] {
    return this.#committed;
  }

  recover({ id }: Pick<SinkContext, "id">, transactions: readonly unknown[]): void {
    for (const transaction of transactions) this.#commit(id, transaction);
    this.#prepared.delete(id);
  }

  open({ id, subtask }: SinkContext): SinkWriter<T> {
    let open: T[] = [];
    return {
      write: (records) => {
        for (const record of records) open.push(record);
      },
      prepare: (checkpointId) => {
        if (open.length === 0) return undefined;
        const transaction = `${checkpointId}/${subtask}`;
        this.#prepared.getOrInsert(id, new Map()).set(transaction, open);
        open = [];
        return transaction;
      },
      commit: (transaction) => this.#commit(id, transaction),
    };
  }

  #commit(id: string, transaction: unknown): void {
    const prepared = this.#prepared.get(id);
    for (const record of prepared?.get(transaction) ?? []) this.#committed.push(record);
    prepared?.delete(transaction);
  }
}
