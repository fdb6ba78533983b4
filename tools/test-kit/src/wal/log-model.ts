/** The part of `Wal` that the model exercises. It is structural so that `wal` can use this kit. */
export interface ModelledWal {
  readonly firstIndex: number;
  readonly lastIndex: number;
  readonly durableIndex: number;
  append(records: Uint8Array[]): Promise<unknown>;
  truncateAfter(index: number): Promise<void>;
  dropBefore(index: number): Promise<void>;
  reset(nextIndex: number): Promise<void>;
  read(from: number): AsyncIterable<{ readonly index: number; readonly record: Uint8Array }>;
  close(): Promise<void>;
}

/** The contents of a write-ahead log. */
export interface LogState {
  readonly firstIndex: number;
  readonly records: readonly string[];
}

export type Call =
  | { readonly kind: "append"; readonly records: readonly string[] }
  | { readonly kind: "truncateAfter"; readonly index: number }
  | { readonly kind: "dropBefore"; readonly index: number }
  | { readonly kind: "reset"; readonly nextIndex: number };

/**
 * A reference model that records every state of a log: one per appended record and one per other
 * call. After a crash, the real log must be in the last acknowledged state or a later one.
 */
export class LogModel {
  #states: LogState[];
  #acknowledged = 0;

  constructor(firstIndex = 1) {
    this.#states = [{ firstIndex, records: [] }];
  }

  get now(): LogState {
    return this.#states.at(-1)!;
  }

  /** Applies `call`. Returns the state number to pass to `acknowledge` once the real call resolves. */
  call(call: Call): number {
    for (const step of steps(call)) this.#states.push(next(this.now, step));
    return this.#states.length - 1;
  }

  acknowledge(state: number): void {
    this.#acknowledged = Math.max(this.#acknowledged, state);
  }

  /** Throws unless `found` is a valid state after a crash, then continues from that state. */
  restart(found: LogState): void {
    const text = JSON.stringify(found);
    const allowed = this.#states.slice(this.#acknowledged);
    if (!allowed.some((state) => JSON.stringify(state) === text)) {
      const list = allowed.map((state) => JSON.stringify(state)).join("\n  ");
      throw new Error(`the log holds\n  ${text}\nbut must be one of\n  ${list}`);
    }
    this.#states = [found];
    this.#acknowledged = 0;
  }
}

function steps(call: Call): Call[] {
  if (call.kind !== "append") return [call];
  return call.records.map((record) => ({ kind: "append", records: [record] }));
}

function next({ firstIndex, records }: LogState, call: Call): LogState {
  switch (call.kind) {
    case "append":
      return { firstIndex, records: [...records, ...call.records] };
    case "truncateAfter":
      return { firstIndex, records: records.slice(0, call.index - firstIndex + 1) };
    case "dropBefore":
      return { firstIndex: call.index, records: records.slice(call.index - firstIndex) };
    case "reset":
      return { firstIndex: call.nextIndex, records: [] };
    default:
      return call satisfies never;
  }
}

/** Performs `call` on the real log. Resolves when the change is durable. */
export async function make(wal: ModelledWal, call: Call): Promise<void> {
  switch (call.kind) {
    case "append":
      await wal.append(call.records.map((record) => Buffer.from(record)));
      return;
    case "truncateAfter":
      return wal.truncateAfter(call.index);
    case "dropBefore":
      return wal.dropBefore(call.index);
    case "reset":
      return wal.reset(call.nextIndex);
    default:
      return call satisfies never;
  }
}

/** Reads the whole log, checking that indices are consecutive and end at `durableIndex`. */
export async function stateOf(wal: ModelledWal): Promise<LogState> {
  const { firstIndex } = wal;
  const records: string[] = [];
  for await (const { index, record } of wal.read(firstIndex)) {
    if (index !== firstIndex + records.length) throw new Error(`index ${index} is out of order`);
    records.push(Buffer.from(record).toString());
  }
  if (wal.durableIndex !== firstIndex + records.length - 1) {
    throw new Error(`${records.length} records, but durableIndex is ${wal.durableIndex}`);
  }
  return { firstIndex, records };
}
