import { integerBetween, pick, type Random } from "@quorate/runtime";
import { keyGroup } from "../src/core/state/key-groups.ts";

export interface SimulatedEvent {
  readonly id: string;
  readonly source: number;
  readonly split: string;
  /** A key that all splits share, so its records have no defined order. */
  readonly key: string;
  /** A key that only this split uses, so its records are in split order. */
  readonly own: string;
  /** Same as `own`, but a split's keys share a key group and therefore a subtask. */
  readonly bundled: string;
  readonly atMs: number;
  readonly value: number;
}

/** The records of a split, in the order in which every reader sees them. */
export interface SimulatedSplit {
  readonly name: string;
  readonly events: readonly SimulatedEvent[];
}

/** The input of a run, and how far its records are out of order. */
export interface SimulatedData {
  /** The start of every ID and key, which keeps the inputs of two runs apart. */
  readonly prefix: string;
  readonly sources: readonly (readonly SimulatedSplit[])[];
  readonly keyGroups: number;
  readonly disorderMs: number;
  /** Whether some records are later than `disorderMs` allows, or follow an idle period. */
  readonly isLate: boolean;
  /** Processing time after which a split is idle. */
  readonly idleAfterMs: number;
}

const OWN_KEYS = 3;

/**
 * Generates the input of a run. With `earlier`, it generates new input for the same program: other
 * keys, but the same range of event time.
 */
export function generateData(random: Random, earlier?: SimulatedData): SimulatedData {
  const prefix = earlier ? "new " : "";
  const keyGroups = earlier?.keyGroups ?? pick(random, [8, 16, 128]);
  const disorderMs = earlier?.disorderMs ?? pick(random, [0, 5, 20]);
  const isLate = earlier?.isLate ?? random.next() < 0.3;
  const maxEvents = pick(random, [10, 30, 60]);
  const spanMs = pick(random, [100, 300, 1_000]);
  const sourceCount = earlier?.sources.length ?? integerBetween(random, 1, 3);
  const sources = Array.from({ length: sourceCount }, (_, source) =>
    Array.from({ length: integerBetween(random, 1, 4) }, (__, split) => {
      const name = `${prefix}${source}.${split}`;
      const bundle = bundleOf(name, keyGroups);
      const count = integerBetween(random, 0, maxEvents);
      const drawn = Array.from({ length: count }, () => {
        const isDelayed = isLate && random.next() < 0.1;
        const atMs = integerBetween(random, 0, spanMs);
        const delayMs = integerBetween(random, 0, isDelayed ? 10 * disorderMs + 50 : disorderMs);
        return { atMs, comesAtMs: atMs + delayMs };
      }).toSorted((one, other) => one.comesAtMs - other.comesAtMs);
      const events = drawn.map(({ atMs }, number): SimulatedEvent => {
        const own = integerBetween(random, 0, OWN_KEYS - 1);
        return {
          id: `${name}.${number}`,
          source,
          split: name,
          key: `${prefix}k${integerBetween(random, 0, 4)}`,
          own: `${name}/${own}`,
          bundled: bundle[own] as string,
          atMs,
          value: integerBetween(random, 0, 9),
        };
      });
      return { name, events };
    }),
  );
  const idleAfterMs = isLate && random.next() < 0.5 ? pick(random, [20, 100]) : Infinity;
  return { prefix, sources, keyGroups, disorderMs, isLate, idleAfterMs };
}

/** A timestamp in the year 2096, far ahead of the simulated clock. */
export const FUTURE_MS = 4e12;

/** Inserts one record with the time `FUTURE_MS` into a split that has records, if there is one. */
export function withFutureEvent(
  { sources }: SimulatedData,
  random: Random,
): SimulatedData["sources"] {
  const all = sources.flat().flatMap(({ events }) => events);
  const chosen = all[integerBetween(random, 0, Math.max(0, all.length - 1))];
  return sources.map((splits) =>
    splits.map(({ name, events }) => ({
      name,
      events: events.flatMap((one) => (one === chosen ? [{ ...one, atMs: FUTURE_MS }, one] : one)),
    })),
  );
}

/** Returns keys that all hash to the same key group. */
function bundleOf(name: string, keyGroups: number): readonly string[] {
  const first = `${name}:0`;
  const names = [first];
  for (let number = 1; names.length < OWN_KEYS; number++) {
    const other = `${name}:${number}`;
    if (keyGroup(other, keyGroups) === keyGroup(first, keyGroups)) names.push(other);
  }
  return names;
}
