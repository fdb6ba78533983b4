import { is } from "@quorate/runtime/options/internal";
import { isMap } from "node:util/types";
import { formatValue } from "../../base/check-values.ts";
import { StreamError, validate } from "../../base/stream-error.ts";
import type { Aggregate } from "./aggregate.ts";
import type { TimeDomain } from "./key-timer.ts";
import { type Cell, SlotCell } from "./cell.ts";
import type { Key } from "./key-groups.ts";
import type { KeyedRows } from "./keyed-rows.ts";
import { TableState } from "./table-state.ts";
import {
  ExpiringCell,
  EXPIRY_SUFFIX,
  type ExpiryHost,
  type TimeToLive,
  validTimeToLive,
} from "./time-to-live.ts";

/** A single value for the current key. `undefined` means that no value is set. */
export interface ValueState<T> {
  get(): T | undefined;
  set(value: T): void;
  clear(): void;
}

/** A list for the current key, in insertion order. */
export interface ListState<T> {
  /** Do not modify the returned array, or use it after the current handler returns. */
  get(): readonly T[];
  add(value: T): void;
  set(values: readonly T[]): void;
  clear(): void;
}

/** A map for the current key, in insertion order. */
export interface MapState<K, V> {
  get(key: K): V | undefined;
  set(key: K, value: V): void;
  delete(key: K): void;
  /** Do not modify the returned map, or use it after the current handler returns. */
  entries(): ReadonlyMap<K, V>;
  clear(): void;
}

/** The aggregate of all values that were added for the current key. */
export interface AggregatingState<In, Out> {
  get(): Out | undefined;
  add(value: In): void;
  clear(): void;
}

/**
 * Declares states by name. Declare each one once, before the first record. A state never expires
 * unless it has a time to live.
 */
export interface KeyedStates {
  value<T>(name: string, ttl?: TimeToLive): ValueState<T>;
  list<T>(name: string, ttl?: TimeToLive): ListState<T>;
  map<K, V>(name: string, ttl?: TimeToLive): MapState<K, V>;
  reducing<T>(
    name: string,
    reduce: (before: T, value: T) => T,
    ttl?: TimeToLive,
  ): AggregatingState<T, T>;
  aggregating<In, Acc, Out>(
    name: string,
    aggregate: Aggregate<In, Acc, Out>,
    ttl?: TimeToLive,
  ): AggregatingState<In, Out>;
}

/** Implements states as slots of rows. Cells with a time to live are appended to `expiring`. */
export function statesOf(host: ExpiryHost, expiring: ExpiringCell[]): OperatorStates {
  const { rows } = host;
  const slotOf = (name: string, holds?: "entries" | "records"): number => {
    if (rows.names.includes(name)) {
      throw new StreamError("invalid-option", `state ${name} is declared twice`);
    }
    return rows.declare(name, holds);
  };
  const declare = (
    name: string,
    ttl: TimeToLive | undefined,
    holds?: "entries" | "records",
  ): Cell => {
    validate.argument("the name of a state", name, is.string);
    // `definition` is set by the restore, which discards the values of undeclared states.
    if (rows.definition) {
      const message =
        `state ${name} is declared too late to be restored from a checkpoint; ` +
        "declare it in the function passed to process, before that returns";
      throw new StreamError("invalid-option", message);
    }
    const slot = slotOf(name, holds);
    if (!ttl) return new SlotCell(rows, slot);
    const expirySlot = slotOf(name + EXPIRY_SUFFIX);
    const options = validTimeToLive(name, ttl);
    rows.expiryDomains.set(name + EXPIRY_SUFFIX, options.domain);
    const cell = new ExpiringCell(host, slot, expirySlot, options);
    expiring.push(cell);
    return cell;
  };
  return {
    value: <T>(name: string, ttl?: TimeToLive) => valueState<T>(rows, declare(name, ttl)),
    list: <T>(name: string, ttl?: TimeToLive) =>
      listState<T>(rows, name, declare(name, ttl, "entries")),
    map: <K, V>(name: string, ttl?: TimeToLive) =>
      mapState<K, V>(rows, name, declare(name, ttl, "entries")),
    buffer: <T>(name: string, ttl?: TimeToLive) =>
      bufferState<T>(rows, declare(name, ttl, "records")),
    declareExpiry: (name, domain) => void rows.expiryDomains.set(name, domain),
    table: (name) => new TableState(rows as KeyedRows<Key>, slotOf(name, "entries")),
    reducing: <T>(name: string, reduce: (before: T, value: T) => T, ttl?: TimeToLive) =>
      aggregatingState<T, T, T>(rows, declare(name, ttl), (before, value) =>
        before === undefined ? value : reduce(before, value),
      ),
    aggregating: (name, { create, add, result }, ttl) =>
      aggregatingState(
        rows,
        declare(name, ttl),
        (before, value) => add(before === undefined ? create() : before, value),
        result,
      ),
  };
}

/** The state of a join's side. Reading it exposes no record, unlike reading a `ListState`. */
export interface BufferState<T> extends ValueState<T[]> {
  /** Returns a record. Call it before the record is modified or passed to the user's function. */
  expose(record: T): T;
}

/** The states of built-in operators. */
export interface OperatorStates extends KeyedStates {
  buffer<T>(name: string, ttl?: TimeToLive): BufferState<T>;
  /** Declares that the values of a state contain expiry times of their own, on this clock. */
  declareExpiry(name: string, domain: TimeDomain): void;
  table<V>(name: string): TableState<V>;
}

function bufferState<T>(rows: KeyedRows<unknown>, cell: Cell): BufferState<T> {
  return {
    get: () => cell.get() as T[] | undefined,
    set: (records) => cell.put(records),
    clear: () => cell.put(undefined),
    expose: (record) => rows.expose(record),
  };
}

function valueState<T>(rows: KeyedRows<unknown>, cell: Cell): ValueState<T> {
  return {
    get: () => rows.expose(cell.get() as T | undefined),
    set: (value) => cell.put(value),
    clear: () => cell.put(undefined),
  };
}

/** An earlier version of the program may have used the name for another kind of state. */
function wrongKind(name: string, kind: string, value: unknown): StreamError {
  const message = `state ${name} is a ${kind}, but the checkpoint contains ${formatValue(value)}`;
  return new StreamError("incompatible-state", `${message}; convert it with migrateState`);
}

function listState<T>(rows: KeyedRows<unknown>, name: string, cell: Cell): ListState<T> {
  const list = (): T[] | undefined => {
    const value = cell.get();
    if (value === undefined || Array.isArray(value)) return value;
    throw wrongKind(name, "list", value);
  };
  return {
    get: () => rows.expose(list()) ?? [],
    add(value) {
      const values = list();
      if (!values) return cell.put([value]);
      values.push(value);
      cell.touch();
    },
    set: (values) => cell.put(values.length > 0 ? [...values] : undefined),
    clear: () => cell.put(undefined),
  };
}

function mapState<K, V>(rows: KeyedRows<unknown>, name: string, cell: Cell): MapState<K, V> {
  const map = (): Map<K, V> | undefined => {
    const value = cell.get();
    if (value === undefined || isMap(value)) return value as Map<K, V> | undefined;
    throw wrongKind(name, "map", value);
  };
  return {
    get: (key) => rows.expose(map()?.get(key)),
    set(key, value) {
      const entries = map();
      if (!entries) return cell.put(new Map([[key, value]]));
      entries.set(key, value);
      cell.touch();
    },
    delete(key) {
      const entries = map();
      if (!entries?.delete(key)) return;
      if (entries.size === 0) cell.put(undefined);
      else cell.touch();
    },
    entries: () => rows.expose(map()) ?? new Map<K, V>(),
    clear: () => cell.put(undefined),
  };
}

function aggregatingState<In, Acc, Out>(
  rows: KeyedRows<unknown>,
  cell: Cell,
  add: (before: Acc | undefined, value: In) => Acc,
  result: (accumulator: Acc) => Out = (accumulator) => accumulator as unknown as Out,
): AggregatingState<In, Out> {
  const accumulator = (): Acc | undefined => cell.get() as Acc | undefined;
  return {
    get() {
      const current = rows.expose(accumulator());
      return current === undefined ? undefined : result(current);
    },
    add: (value) => cell.put(add(accumulator(), value)),
    clear: () => cell.put(undefined),
  };
}
