import type { Invocation, Operation } from "../history/operation.ts";

/**
 * The calls and returns of one partition in time order, as a doubly linked list. The search lifts
 * an operation out of the list when it places it, and puts it back when it backtracks.
 *
 * Nodes are integers. With `m` completed operations numbered in call order, node `id` is a call and
 * node `m + id` is its return. `head` precedes the first node. Open operations are not in the list,
 * because they can take effect at any point after their call.
 *
 * Source: G. Lowe, "Testing for linearizability", Concurrency and Computation 29(4), 2017, §4. The
 * list follows A. Athalye's porcupine.
 */
export class EventList<Input extends Invocation, Output> {
  /** The operations that returned, sorted by call. */
  readonly completed: readonly Operation<Input, Output>[];
  /** The operations that never returned, sorted by call. */
  readonly open: readonly Operation<Input, Output>[];
  readonly head: number;
  /** The position of each return among all calls and returns, indexed by id. */
  readonly returnRank: Int32Array;
  /** The position of each open operation's call among all calls and returns. */
  readonly openRank: Int32Array;
  readonly next: Int32Array;
  readonly #previous: Int32Array;

  constructor(operations: readonly Operation<Input, Output>[]) {
    const byCall = isSorted(operations) ? operations : operations.toSorted(callsFirst);
    this.completed = byCall.filter((operation) => operation.return !== null);
    this.open = byCall.filter((operation) => operation.return === null);
    const count = this.completed.length;
    this.head = 2 * count;
    this.returnRank = new Int32Array(count);
    this.openRank = new Int32Array(this.open.length);
    this.next = new Int32Array(2 * count + 1);
    this.#previous = new Int32Array(2 * count + 1);
    this.#link(byCall);
  }

  /** Unlinks a call and its return. Returns the next remaining node after the call. */
  lift(id: number): number {
    const returned = id + this.completed.length;
    const before = this.#previous[id] as number;
    this.#join(before, this.next[id] as number);
    this.#join(this.#previous[returned] as number, this.next[returned] as number);
    return this.next[before] as number;
  }

  /** Relinks a call and its return. Calls must be in the reverse order of `lift`. */
  putBack(id: number): void {
    const returned = id + this.completed.length;
    this.next[this.#previous[returned] as number] = returned;
    this.#previous[this.next[returned] as number] = returned;
    this.next[this.#previous[id] as number] = id;
    this.#previous[this.next[id] as number] = id;
  }

  /** A call and a return with equal times count as concurrent, so calls are linked first. */
  #link(byCall: readonly Operation<Input, Output>[]): void {
    const count = this.completed.length;
    const returns = returnOrder(this.completed);
    let last = this.head;
    const append = (node: number): void => {
      this.#join(last, node);
      last = node;
    };
    let id = 0;
    let open = 0;
    let returned = 0;
    for (let rank = 0; rank < byCall.length + count; rank++) {
      const called = byCall[id + open];
      const due = returns[returned];
      const dueAt = due === undefined ? Infinity : (this.completed[due]?.return as number);
      if (called && called.call <= dueAt) {
        if (called.return === null) this.openRank[open++] = rank;
        else append(id++);
      } else if (due !== undefined) {
        this.returnRank[due] = rank;
        append(count + due);
        returned++;
      }
    }
    this.#join(last, this.head);
  }

  #join(node: number, next: number): void {
    this.next[node] = next;
    this.#previous[next] = node;
  }
}

function returnOrder(completed: readonly Operation[]): Int32Array {
  const times = Float64Array.from(completed, (operation) => operation.return as number);
  const ids = Int32Array.from(times, (_, id) => id);
  return ids.sort((a, b) => (times[a] as number) - (times[b] as number));
}

function callsFirst(a: Operation, b: Operation): number {
  return a.call - b.call;
}

function isSorted(operations: readonly Operation[]): boolean {
  for (let at = 1; at < operations.length; at++) {
    if ((operations[at - 1] as Operation).call > (operations[at] as Operation).call) return false;
  }
  return true;
}
