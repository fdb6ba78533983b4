import type { Channel } from "../channels/channel.ts";
import { FunctionOperator, type TimerFunction } from "../operators/function-operator.ts";
import type { OperatorContext } from "../operators/operator-context.ts";
import { checkKey, type Key, keyGroup, subtaskOfGroup } from "../state/key-groups.ts";
import type { ValueState } from "../state/states.ts";
import type { RowUpdate, TableRows } from "./row-join.ts";

/** A truncation in progress, as a checkpoint stores it. */
interface StoredTruncation {
  readonly timestampMs: number;
  /** The key groups to empty. Other subtasks may have finished, and have new rows. */
  readonly groups: readonly number[];
  /** Rows written since. The input is paused, so they come from the same upstream event. */
  readonly newIds: readonly Key[];
}

interface Truncation {
  readonly timestampMs: number;
  readonly groups: ReadonlySet<number>;
  readonly newIds: Set<Key>;
  readonly oldIds: Iterator<Key>;
}

/**
 * The first stage of a `tableJoin` with row IDs, keyed by ID. It sends a row to its join key, and
 * removes it from the last. A truncation removes the rows one by one, under backpressure.
 */
export class RowRouting<T> extends FunctionOperator<Key, RowUpdate<T>> implements Channel<T> {
  protected readonly timerFunction: TimerFunction = {};
  readonly #keyOf: (record: T) => Key | null | undefined;
  readonly #side: TableRows<T>;
  readonly #lastKey: ValueState<Key>;
  #truncation: Truncation | undefined;

  constructor(
    context: OperatorContext,
    next: Channel<RowUpdate<T>>,
    keyOf: (record: T) => Key | null | undefined,
    side: TableRows<T>,
  ) {
    super(context, next);
    this.#keyOf = keyOf;
    this.#side = side;
    this.#lastKey = this.processContext().state.value<Key>("join key");
    this.restore({ of: "a process function" });
  }

  record(row: T, timestampMs: number): void {
    const { idOf, isDeleted, isTruncated } = this.#side;
    if (isTruncated?.(row)) {
      const groups = Array.from({ length: this.context.keyGroups }, (_, group) => group);
      return this.#truncate({ timestampMs, groups, newIds: [] });
    }
    const id = this.rows.select(idOf(row)).key;
    // As in SQL, a null join key matches nothing.
    const key = isDeleted?.(row) ? undefined : (this.#keyOf(row) ?? undefined);
    if (key !== undefined) checkKey(key);
    this.#truncation?.newIds.add(id);
    this.#move(id, key, timestampMs);
    if (key !== undefined) this.next.record({ key, id, row }, timestampMs);
  }

  protected override continueWork(): boolean {
    while (this.#truncation) {
      if (this.context.flow.mustPause()) return false;
      const { oldIds, timestampMs } = this.#truncation;
      const next = oldIds.next();
      if (next.done) this.#truncation = undefined;
      else this.#move(this.rows.select(next.value).key, undefined, timestampMs);
    }
    return true;
  }

  protected override own(): StoredTruncation | undefined {
    if (!this.#truncation) return undefined;
    const { timestampMs, groups, newIds } = this.#truncation;
    return { timestampMs, groups: [...groups], newIds: [...newIds] };
  }

  protected override restoreOwn(own: readonly unknown[]): void {
    const stored = own.filter(Boolean) as StoredTruncation[];
    if (stored.length === 0) return;
    this.#truncate({
      timestampMs: Math.max(...stored.map(({ timestampMs }) => timestampMs)),
      groups: stored.flatMap(({ groups }) => groups),
      newIds: stored.flatMap(({ newIds }) => newIds),
    });
  }

  /** Changes the join key of the current row. */
  #move(id: Key, key: Key | undefined, timestampMs: number): void {
    const last = this.#lastKey.get();
    if (key === last) return;
    if (key === undefined) this.#lastKey.clear();
    else this.#lastKey.set(key);
    if (last !== undefined) this.next.record({ key: last, id }, timestampMs);
  }

  #truncate(stored: StoredTruncation): void {
    const { keyGroups, subtask, subtasks } = this.context;
    const isOwn = (group: number): boolean =>
      subtaskOfGroup(group, keyGroups, subtasks) === subtask;
    const groups = new Set(stored.groups.filter(isOwn));
    if (groups.size === 0) return;
    const isAffected = (id: Key): boolean => groups.has(keyGroup(id, keyGroups));
    const newIds = new Set(stored.newIds.filter(isAffected));
    const oldIds = this.#idsUntilGone((id) => isAffected(id) && !newIds.has(id));
    this.#truncation = { timestampMs: stored.timestampMs, groups, newIds, oldIds };
    this.startWork();
  }

  /** A scan of state on disk can miss rows that a checkpoint moves, so it repeats until it finds none. */
  *#idsUntilGone(isOld: (id: Key) => boolean): Generator<Key> {
    for (let hasFound = true; hasFound;) {
      hasFound = false;
      for (const { key } of this.rows) {
        if (!isOld(key)) continue;
        hasFound = true;
        yield key;
        if (this.rows.size === 0) return;
      }
    }
  }
}
