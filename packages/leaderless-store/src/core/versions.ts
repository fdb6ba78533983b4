/** Identifies a write or deletion: the actor that accepted it (one run of a node) and a counter. */
export type Dot = readonly [actor: string, counter: number];

/** A version vector. For each actor, it covers all dots up to the given counter. */
export type Context = Readonly<Record<string, number>>;

/** A value that no known write has replaced. */
export interface Sibling {
  readonly dot: Dot;
  readonly value: Uint8Array;
}

/** The state of a key. A dot that `context` covers and no sibling has was replaced or deleted. */
export interface Versions {
  readonly siblings: readonly Sibling[];
  readonly context: Context;
}

/** The state of a key after some writes. Applying a change twice has no further effect. */
export interface Change {
  readonly key: string;
  /** The writes that the receiver may record as seen. */
  readonly dots: readonly Dot[];
  readonly versions: Versions;
}

export const NO_CONTEXT: Context = {};
export const NO_VERSIONS: Versions = { siblings: [], context: NO_CONTEXT };

export function covers(context: Context, [actor, counter]: Dot): boolean {
  return counter <= (context[actor] ?? 0);
}

export function coversAll(context: Context, other: Context): boolean {
  return Object.entries(other).every((dot) => covers(context, dot));
}

/** Returns the smallest context that covers both. */
export function join(one: Context, other: Context): Context {
  if (one === NO_CONTEXT) return other;
  const all: Record<string, number> = { ...one };
  for (const [actor, counter] of Object.entries(other)) {
    if (counter > (all[actor] ?? 0)) all[actor] = counter;
  }
  return all;
}

/** Returns the entries of `context` that `clock` does not cover. */
export function subtract(context: Context, clock: Context): Context {
  const rest = Object.entries(context).filter((dot) => !covers(clock, dot));
  return rest.length > 0 ? Object.fromEntries(rest) : NO_CONTEXT;
}

/**
 * Merges two states of a key. The merge is commutative, associative and idempotent.
 *
 * Source: N. Preguiça et al., "Brief announcement: efficient causality tracking in distributed
 * storage systems with dotted version vectors", PODC 2012.
 */
export function merge(one: Versions, other: Versions): Versions {
  return { siblings: mergeSiblings(one, other), context: join(one.context, other.context) };
}

/** Drops a value only on the evidence that the other side has seen it and no longer holds it. */
export function mergeSiblings(one: Versions, other: Versions): readonly Sibling[] {
  return [
    ...one.siblings.filter(({ dot }) => !covers(other.context, dot) || find(other, dot)),
    ...other.siblings.filter(({ dot }) => !covers(one.context, dot) && !find(one, dot)),
  ];
}

/** Returns the sibling that has this dot. */
export function find({ siblings }: Versions, [actor, counter]: Dot): Sibling | undefined {
  return siblings.find(({ dot }) => dot[1] === counter && dot[0] === actor);
}

/** Returns the context for a write that replaces these siblings. */
export function contextOf(siblings: readonly Sibling[]): Context {
  return siblings.reduce((all, { dot }) => join(all, { [dot[0]]: dot[1] }), NO_CONTEXT);
}

export function valueBytes(siblings: readonly Sibling[]): number {
  return siblings.reduce((sum, { value }) => sum + value.length, 0);
}
