/**
 * The effect of an action is a hash of the entries that it added, minus those that it removed. As a
 * sum, it depends neither on the order of the writes nor on values that were overwritten again.
 *
 * It has two halves. One identifies each object by its place in the state, and is unknown if an
 * object has several places. The other identifies it by its scalar fields. Effects are stored in
 * the log, so the computation must never change.
 */
import { mix, mixWord } from "./digest.ts";
import type { Draft } from "./draft.ts";
import { hasFewKeys, possiblyShared } from "./object-facts.ts";
import { isObject, kindOf } from "./value-kind.ts";

/** An effect is `byLabel * HALF + byPlace`, which fits in a safe integer. */
const HALF = 2 ** 26;
const UNKNOWN = 0;
/** Only this many characters of a string help to identify the object that has it. */
const MAX_LABEL_CHARACTERS = 64;

/** An effect is undefined if an earlier release ran the call. */
export function isSameEffect(a: number | undefined, b: number | undefined): boolean {
  if (a === undefined || b === undefined) return false;
  if (a % HALF !== UNKNOWN && b % HALF !== UNKNOWN) return a === b;
  return Math.floor(a / HALF) === Math.floor(b / HALF);
}

/** The effect of an action that left the state as it was. */
export const NO_EFFECT = 1;

/** Adds the hash of a call's changes to timers to the half of its effect that is always known. */
export function withTimerHash(effect: number, hash: number): number {
  return ((Math.floor(effect / HALF) + (hash >>> 0)) % HALF) * HALF + (effect % HALF);
}

/** An object that the action changed, created, or referred to in a changed entry. */
interface Involved {
  /** Hash of the keys that lead to it from the root. Undefined if there may be several ways. */
  readonly place: number | undefined;
  /** Hash of its kind and, for a small plain object, of its scalar fields. */
  readonly label: number;
  /** The references that it gained, not counting the first one to a new object. */
  references: number;
}

/** Sums the changes of one action, before they are committed. */
export class Effect {
  readonly #draftOf: ReadonlyMap<object, Draft>;
  readonly #involved = new Map<object, Involved>();
  readonly #created: object[] = [];
  #byPlace = 0;
  #byLabel = 0;
  #isPlaceKnown = true;

  constructor(draftOf: ReadonlyMap<object, Draft>) {
    this.#draftOf = draftOf;
  }

  /** @param rank Counts the keys that were appended to a Map or a Set, from 1. */
  add(container: object, key: unknown, value: unknown, rank: number = 0): void {
    this.#count(1, container, key, value, rank);
  }

  remove(container: object, key: unknown, value: unknown): void {
    this.#count(-1, container, key, value, 0);
  }

  /** Returns the hash, and records which objects have become shared. */
  finish(): number {
    for (const object of this.#created) this.#addContents(object);
    for (const [object, { references }] of this.#involved) {
      if (references > 0) possiblyShared.add(object);
    }
    if (this.#created.some((object) => possiblyShared.has(object))) this.#isPlaceKnown = false;
    const byPlace = this.#isPlaceKnown ? this.#byPlace >>> 6 || NO_EFFECT : UNKNOWN;
    return (this.#byLabel >>> 6) * HALF + byPlace;
  }

  #count(sign: 1 | -1, container: object, key: unknown, value: unknown, rank: number): void {
    const owner = this.#find(container)!;
    const slot = mix(this.#placeOf(owner), key);
    let place: number;
    let label: number;
    if (isObject(value)) {
      let target = this.#find(value);
      if (target) target.references += sign;
      else if (sign === -1) target = { place: slot, label: labelOf(value), references: 0 };
      else {
        target = this.#involve(value, ~slot);
        this.#created.push(value);
      }
      place = sign === 1 ? this.#placeOf(target) : slot;
      ({ label } = target);
    } else place = label = mix(0, value);
    this.#byPlace = (this.#byPlace + sign * term(slot, place, rank)) | 0;
    this.#byLabel = (this.#byLabel + sign * term(mix(owner.label, key), label, rank)) | 0;
  }

  #addContents(object: object): void {
    const kind = kindOf(object);
    if (kind === "date" || kind === "bytes") this.add(object, kind, hashLeaf(object as Date));
    else if (kind === "object") {
      for (const key of Object.keys(object)) this.add(object, key, Reflect.get(object, key));
    } else {
      let rank = 0;
      for (const [key, value] of (object as unknown[]).entries()) {
        this.add(object, key, value, ++rank);
      }
    }
  }

  #find(object: object): Involved | undefined {
    const known = this.#involved.get(object);
    if (known) return known;
    const draft = this.#draftOf.get(object);
    return draft && this.#involve(object, draft.route.place);
  }

  #involve(object: object, place: number | undefined): Involved {
    const involved = { place, label: labelOf(object), references: 0 };
    this.#involved.set(object, involved);
    return involved;
  }

  #placeOf({ place }: Involved): number {
    if (place === undefined) this.#isPlaceKnown = false;
    return place ?? 0;
  }
}

export function hashLeaf(leaf: Date | Uint8Array): number {
  return mix(0, ArrayBuffer.isView(leaf) ? leaf : leaf.getTime());
}

function labelOf(object: object): number {
  const kind = kindOf(object);
  let label = mix(0, kind);
  if (kind !== "object" || !hasFewKeys(object)) return label;
  for (const key of Object.keys(object)) {
    const value: unknown = Reflect.get(object, key);
    if (isObject(value)) continue;
    const short = typeof value === "string" ? value.slice(0, MAX_LABEL_CHARACTERS) : value;
    label = (label + term(mix(0, key), mix(0, short), 0)) | 0;
  }
  return label;
}

/** Ends with the finalizer of MurmurHash3, so that similar terms do not cancel out in a sum. */
function term(slot: number, value: number, rank: number): number {
  let hash = mixWord(mixWord(mixWord(rank, slot), value), rank);
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35);
  return hash ^ (hash >>> 16);
}
