import type { Ballot } from "../../core/ballot.ts";
import type { Cell, Mark } from "./cell.ts";
import { ValueSlab } from "./codec/value-slab.ts";
import type { KeyState } from "./register-record.ts";

/** The value buffer is a multiple of this size, so that a similar value fits next time. */
const CAPACITY_STEP_BYTES = 64;
const NO_BYTES = new Uint8Array(0);
/** The length that represents an absent value. */
const NO_VALUE = -1;
const COPIES = new ValueSlab();
const NO_CELL: Cell = { value: undefined, marks: [], forgotten: 0 };
const SOME_CELL: Cell = { value: NO_BYTES, marks: [], forgotten: 0 };

/**
 * A key's state in memory, overwritten in place. Immutable objects would cost a dozen allocations
 * per update, which live just long enough for the garbage collector to copy them twice.
 */
export class KeptState {
  #hasState = false;
  #promisedRound = 0;
  #promisedNode = "";
  #promisedIncarnation = 0;
  /** 0 if nothing was accepted. */
  #acceptedRound = 0;
  #acceptedNode = "";
  #acceptedIncarnation = 0;
  #forgotten = 0;
  /** The incarnation and the sequence number of each mark, flattened. */
  readonly #marks: number[] = [];
  #buffer: Uint8Array = NO_BYTES;
  #length = NO_VALUE;

  constructor(state: KeyState) {
    this.set(state);
  }

  /** A copy of the current state. */
  get state(): KeyState {
    if (!this.#hasState) return undefined;
    const promised = this.#promised;
    if (this.#acceptedRound === 0) return { promised, accepted: undefined };
    return { promised, accepted: { ballot: this.#acceptedBallot, value: this.#cell } };
  }

  /**
   * Same as `state`, but cheaper: the accepted cell is a placeholder that only shows whether it has
   * a value.
   */
  get outline(): KeyState {
    if (!this.#hasState) return undefined;
    const promised = this.#promised;
    if (this.#acceptedRound === 0) return { promised, accepted: undefined };
    const value = this.#length === NO_VALUE ? NO_CELL : SOME_CELL;
    return { promised, accepted: { ballot: this.#acceptedBallot, value } };
  }

  /** Whether the last accepted proposal has this ballot. */
  hasAccepted({ round, node, incarnation }: Ballot): boolean {
    return (
      this.#hasState &&
      this.#acceptedRound === round &&
      this.#acceptedNode === node &&
      this.#acceptedIncarnation === incarnation
    );
  }

  set(state: KeyState): void {
    this.#hasState = state !== undefined;
    if (!state) return;
    const { promised, accepted } = state;
    this.#promisedRound = promised.round;
    this.#promisedNode = promised.node;
    this.#promisedIncarnation = promised.incarnation;
    this.#acceptedRound = accepted?.ballot.round ?? 0;
    if (!accepted) return;
    this.#acceptedNode = accepted.ballot.node;
    this.#acceptedIncarnation = accepted.ballot.incarnation;
    this.#setCell(accepted.value);
  }

  /** The size of the value buffer. */
  get capacityBytes(): number {
    return this.#buffer.length;
  }

  get #promised(): Ballot {
    return {
      round: this.#promisedRound,
      node: this.#promisedNode,
      incarnation: this.#promisedIncarnation,
    };
  }

  get #acceptedBallot(): Ballot {
    return {
      round: this.#acceptedRound,
      node: this.#acceptedNode,
      incarnation: this.#acceptedIncarnation,
    };
  }

  get #cell(): Cell {
    const marks: Mark[] = [];
    for (let at = 0; at < this.#marks.length; at += 2) {
      marks.push({ incarnation: this.#marks[at]!, sequence: this.#marks[at + 1]! });
    }
    const hasValue = this.#length !== NO_VALUE;
    const value = hasValue ? COPIES.copy(this.#buffer.subarray(0, this.#length)) : undefined;
    return { value, marks, forgotten: this.#forgotten };
  }

  #setCell({ value, marks, forgotten }: Cell): void {
    this.#forgotten = forgotten;
    this.#marks.length = 2 * marks.length;
    for (let at = 0; at < marks.length; at++) {
      this.#marks[2 * at] = marks[at]!.incarnation;
      this.#marks[2 * at + 1] = marks[at]!.sequence;
    }
    this.#length = value?.length ?? NO_VALUE;
    if (!value) return;
    const capacityBytes = CAPACITY_STEP_BYTES * Math.ceil(value.length / CAPACITY_STEP_BYTES);
    const fits = value.length <= this.#buffer.length && this.#buffer.length <= 2 * capacityBytes;
    if (!fits) this.#buffer = new Uint8Array(capacityBytes);
    this.#buffer.set(value);
  }
}
