import type { Invocation, Operation } from "../history/operation.ts";
import type { Model } from "../models/model.ts";
import { invalidModel, synchronous } from "../models/model-contract.ts";
import type { ConfigurationMemo } from "./configuration-memo.ts";
import { EventList } from "./event-list.ts";

/** The limit that stopped a search before it reached a verdict. */
export type SearchBound = "maxMemoryBytes" | "maxSteps";

export type SearchResult<Input extends Invocation, Output> =
  | {
      /** All completed operations were placed. */
      readonly kind: "placed";
      /** A valid order, including the open operations that it needs. */
      readonly order: readonly Operation<Input, Output>[];
    }
  | {
      readonly kind: "stuck";
      /** The latest return that any order reached. No order gets past it. */
      readonly at: Operation<Input, Output>;
      /** The longest order that reaches that return. Empty unless `keepLongest` was set. */
      readonly longest: readonly Operation<Input, Output>[];
    }
  | { readonly kind: "bounded"; readonly bound: SearchBound };

export interface SearchLimits {
  /** Decremented on each step. Searches that share a budget share this object. */
  stepsLeft: number;
}

const EXHAUSTED = -1;
const WORD_BITS = 32;

/**
 * Searches for an order of one partition's operations that respects real time and that the model
 * accepts. This is Wing and Gong's depth-first search with Lowe's memoization, without recursion.
 * To "place" an operation is to append it to the order being built. An "open" operation never
 * returned. The "rank" of a call or return is its position among all of them, in time order.
 *
 * Three further rules prune the search without losing a valid order:
 *
 * - A read-only operation is placed as soon as it fits, and never tried at a later position.
 * - Open operations are tried after completed ones, and may be left out.
 * - Of several equal open operations, the one called first is placed first.
 *
 * Sources: J. Wing, C. Gong, "Testing and verifying concurrent objects", JPDC 17, 1993; G. Lowe,
 * "Testing for linearizability", Concurrency and Computation 29(4), 2017.
 */
export class Search<State, Input extends Invocation, Output> {
  readonly #model: Model<State, Input, Output>;
  readonly #memo: ConfigurationMemo;
  readonly #limits: SearchLimits;
  readonly #events: EventList<Input, Output>;
  readonly #count: number;
  readonly #isReadOnly: Uint8Array;
  /** For each open operation, the index of the previous one with an equal input, or -1. */
  readonly #previousEqual: Int32Array;

  /**
   * Bit set of the placed completed operations. Words before `#from` are full, after `#to` empty.
   */
  readonly #placed: Int32Array;
  readonly #placedOpen: Int32Array;
  #from = 0;
  #to = -1;
  #unplaced: number;
  #state: State;
  #stateNumber: number;

  /** The current order: ids of completed operations, and `#count + index` for open ones. */
  readonly #stack: Int32Array;
  readonly #statesBefore: State[] = [];
  readonly #stateNumbersBefore: Int32Array;
  /** For each placed open operation, the rank below which open operations were candidates. */
  readonly #rankLimits: Int32Array;
  #depth = 0;

  /** The id of the operation with the latest return at which an order has failed, or -1. */
  #stuckAt = -1;
  #longest: Int32Array = new Int32Array(0);

  constructor(
    operations: readonly Operation<Input, Output>[],
    model: Model<State, Input, Output>,
    memo: ConfigurationMemo,
    limits: SearchLimits,
  ) {
    const isReadOnly = ({ input, output }: Operation<Input, Output>): boolean =>
      synchronous(model, "readOnly", model.readOnly?.(input, output)) ?? false;
    // An open read has no result to check and no effect.
    const relevant = operations.filter((each) => each.return !== null || !isReadOnly(each));
    memo.clear();
    this.#model = model;
    this.#memo = memo;
    this.#limits = limits;
    this.#events = new EventList(relevant);
    const { completed, open } = this.#events;
    this.#count = completed.length;
    this.#unplaced = completed.length;
    this.#isReadOnly = Uint8Array.from(completed, (each) => (isReadOnly(each) ? 1 : 0));
    this.#previousEqual = previousEqualIndexes(open);
    this.#placed = new Int32Array(Math.ceil(completed.length / WORD_BITS));
    this.#placedOpen = new Int32Array(Math.ceil(open.length / WORD_BITS));
    this.#stack = new Int32Array(relevant.length);
    this.#stateNumbersBefore = new Int32Array(relevant.length);
    this.#rankLimits = new Int32Array(relevant.length);
    this.#state = model.initial;
    this.#stateNumber = this.#numberOf(model.initial);
  }

  /** Runs the search; call it once. `keepLongest` records the longest order, at some cost. */
  run(keepLongest: boolean): SearchResult<Input, Output> {
    const { next, head, returnRank } = this.#events;
    this.#placeReads();
    let node = next[head] as number;
    while (this.#unplaced > 0) {
      if (this.#memo.full) return { kind: "bounded", bound: "maxMemoryBytes" };
      if (this.#limits.stepsLeft <= 0) return { kind: "bounded", bound: "maxSteps" };
      // The list has only unplaced operations, and its nodes below `#count` are calls. Any call
      // before the first return may be placed next.
      if (node < this.#count) {
        node = this.#placeWrite(node) ? (next[head] as number) : (next[node] as number);
        continue;
      }
      // This is the return of an unplaced operation. Only placing an open operation can help.
      const rank = returnRank[node - this.#count] as number;
      if (!this.#placeOpen(0, rank)) {
        this.#recordDeadEnd(node - this.#count, rank, keepLongest);
        node = this.#backtrack();
        if (node === EXHAUSTED) return this.#stuck();
      } else {
        node = next[head] as number;
      }
    }
    return { kind: "placed", order: this.#operations(this.#stack.subarray(0, this.#depth)) };
  }

  /** Tries to place a completed write, followed by all reads that then fit. */
  #placeWrite(id: number): boolean {
    if (this.#isReadOnly[id] === 1) return false; // #placeReads has tried it in this state
    const { input, output } = this.#events.completed[id] as Operation<Input, Output>;
    const after = this.#step(input, output);
    if (after === undefined) return false;
    const stateNumber = this.#numberOf(after);
    this.#mark(id);
    if (!this.#isNew(stateNumber)) {
      this.#unmark(id);
      return false;
    }
    this.#push(id, after, stateNumber, 0);
    this.#events.lift(id);
    this.#unplaced--;
    this.#placeReads();
    return true;
  }

  /** Places every completed read-only operation that is eligible and fits the current state. */
  #placeReads(): void {
    const { next, head, completed } = this.#events;
    let node = next[head] as number;
    while (node < this.#count) {
      if (this.#isReadOnly[node] === 0 || !this.#fits(completed[node] as never)) {
        node = next[node] as number;
        continue;
      }
      this.#mark(node);
      this.#push(node, this.#state, this.#stateNumber, 0);
      node = this.#events.lift(node);
      this.#unplaced--;
    }
  }

  #fits({ input, output }: Operation<Input, Output>): boolean {
    const after = this.#step(input, output);
    if (after === undefined) return false;
    if (after !== this.#state) this.#checkReadOnly(after, input);
    return true;
  }

  /** Places the first open operation from `first` on that precedes `rank` and changes the state. */
  #placeOpen(first: number, rank: number): boolean {
    const { open, openRank } = this.#events;
    for (let at = first; at < open.length && (openRank[at] as number) < rank; at++) {
      if (this.#isPlacedOpen(at)) continue;
      const previous = this.#previousEqual[at] as number;
      if (previous >= 0 && !this.#isPlacedOpen(previous)) continue;
      const { input } = open[at] as Operation<Input, Output>;
      const after = this.#step(input, undefined);
      if (after === undefined) continue;
      const stateNumber = this.#numberOf(after);
      if (stateNumber === this.#stateNumber) continue;
      this.#toggleOpen(at);
      if (this.#isNew(stateNumber)) {
        this.#push(this.#count + at, after, stateNumber, rank);
        this.#placeReads();
        return true;
      }
      this.#toggleOpen(at);
    }
    return false;
  }

  /**
   * Undoes placements until one has an untried alternative, and returns the node to resume from.
   */
  #backtrack(): number {
    const { next, head } = this.#events;
    while (this.#depth > 0) {
      const last = this.#pop();
      if (last >= this.#count) {
        const open = last - this.#count;
        this.#toggleOpen(open);
        const rank = this.#rankLimits[this.#depth] as number;
        if (this.#placeOpen(open + 1, rank)) return next[head] as number;
        continue;
      }
      this.#events.putBack(last);
      this.#unmark(last);
      this.#unplaced++;
      if (this.#isReadOnly[last] === 0) return next[last] as number;
    }
    return EXHAUSTED;
  }

  #step(input: Input, output: Output | undefined): State | undefined {
    this.#limits.stepsLeft--;
    return synchronous(this.#model, "step", this.#model.step(this.#state, input, output));
  }

  #numberOf(state: State): number {
    const key = synchronous(this.#model, "stateKey", this.#model.stateKey(state));
    if (key === undefined) throw invalidModel(this.#model, "stateKey() returned undefined");
    return this.#memo.numberOf(key);
  }

  #push(entry: number, after: State, stateNumber: number, rankLimit: number): void {
    const depth = this.#depth++;
    this.#stack[depth] = entry;
    this.#statesBefore[depth] = this.#state;
    this.#stateNumbersBefore[depth] = this.#stateNumber;
    this.#rankLimits[depth] = rankLimit;
    this.#state = after;
    this.#stateNumber = stateNumber;
  }

  #pop(): number {
    const depth = --this.#depth;
    this.#state = this.#statesBefore[depth] as State;
    this.#stateNumber = this.#stateNumbersBefore[depth] as number;
    return this.#stack[depth] as number;
  }

  #isNew(stateNumber: number): boolean {
    return this.#memo.add(stateNumber, this.#placed, this.#from, this.#to, this.#placedOpen);
  }

  #mark(id: number): void {
    const word = id >>> 5;
    this.#placed[word] = (this.#placed[word] as number) | (1 << (id & 31));
    if (word > this.#to) this.#to = word;
    while (this.#placed[this.#from] === -1) this.#from++;
  }

  #unmark(id: number): void {
    const word = id >>> 5;
    this.#placed[word] = (this.#placed[word] as number) & ~(1 << (id & 31));
    if (word < this.#from) this.#from = word;
    while (this.#to >= 0 && this.#placed[this.#to] === 0) this.#to--;
  }

  #isPlacedOpen(at: number): boolean {
    return ((this.#placedOpen[at >>> 5] as number) & (1 << (at & 31))) !== 0;
  }

  #toggleOpen(at: number): void {
    this.#placedOpen[at >>> 5] = (this.#placedOpen[at >>> 5] as number) ^ (1 << (at & 31));
  }

  #recordDeadEnd(id: number, rank: number, keepLongest: boolean): void {
    const furthest = this.#stuckAt < 0 ? -1 : (this.#events.returnRank[this.#stuckAt] as number);
    if (rank < furthest) return;
    const isLonger = rank > furthest || this.#depth > this.#longest.length;
    if (keepLongest && isLonger) this.#longest = this.#stack.slice(0, this.#depth);
    this.#stuckAt = id;
  }

  #stuck(): SearchResult<Input, Output> {
    const at = this.#events.completed[this.#stuckAt] as Operation<Input, Output>;
    return { kind: "stuck", at, longest: this.#operations(this.#longest) };
  }

  #operations(entries: Int32Array): Operation<Input, Output>[] {
    const { completed, open } = this.#events;
    return Array.from(entries, (entry) => {
      const operation = entry < this.#count ? completed[entry] : open[entry - this.#count];
      return operation as Operation<Input, Output>;
    });
  }

  #checkReadOnly(after: State, input: Input): void {
    if (this.#model.stateKey(after) === this.#model.stateKey(this.#state)) return;
    throw invalidModel(this.#model, `readOnly() is true for ${input.op}, but it changes the state`);
  }
}

function previousEqualIndexes(open: readonly Operation[]): Int32Array {
  const lastEqual = new Map<string, number>();
  return Int32Array.from(open, ({ input }, at) => {
    const key = inputKey(input);
    if (key === undefined) return -1;
    const previous = lastEqual.get(key) ?? -1;
    lastEqual.set(key, at);
    return previous;
  });
}

/**
 * A string that is equal only for equal inputs, including any fields that a custom model adds.
 * Returns `undefined` for an input that JSON cannot represent exactly, such as a Map or a bigint.
 */
function inputKey(input: Invocation): string | undefined {
  let isExact = true;
  const key = JSON.stringify(input, (_, value: unknown) => {
    isExact &&= isJsonValue(value);
    return isExact ? value : undefined;
  });
  return isExact ? key : undefined;
}

function isJsonValue(value: unknown): boolean {
  if (typeof value === "number") return Number.isFinite(value);
  if (typeof value === "string" || typeof value === "boolean" || value === undefined) return true;
  if (typeof value !== "object") return false;
  if (value === null || Array.isArray(value)) return true;
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === null || Object.getPrototypeOf(prototype) === null;
}
