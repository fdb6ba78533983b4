import type { Clock, Random } from "@quorate/runtime";
import type { DataStream } from "../../src/api/data-stream.ts";
import type { SimulatedData, SimulatedEvent } from "../simulated-events.ts";
import type { Cover } from "../stream-coverage.ts";
import type { Line } from "../transactional-log.ts";

/** The services of the process in which a branch is built. */
export interface Site {
  /** Fails the simulation, for errors that only the operator can see. */
  readonly fail: (error: Error) => void;
  readonly cover: Cover;
  readonly firedTimer: () => void;
  readonly subtasks: number;
  readonly clock: Clock;
  /** Returns the duration of an asynchronous call, in ms. */
  readonly callMs: () => number;
  /**
   * Set in an incarnation with slow calls, which has no restarts. Called when a queue is nearly
   * full.
   */
  readonly filledQueue?: () => void;
  /** Decides whether a user function throws now. */
  readonly throws: () => boolean;
}

/** A path from the sources to a sink, with a check of its output. */
export interface Branch {
  readonly name: string;
  /** IDs of the operators that must have no state left at the end of the input. */
  readonly clearsState: readonly string[];
  /** Maximum number of records that one event produces before backpressure can apply. */
  readonly maxPerEvent: number;
  /** Builds the branch. `sources` is indexed by source number. */
  build(sources: readonly DataStream<SimulatedEvent>[], site: Site): DataStream<Line>;
  /** Describes the first error in the branch's lines, which are in commit order, if any. */
  check(lines: readonly Line[], wasRescaled: boolean): string | undefined;
}

/** Generates a branch, or returns `undefined` if its output is not deterministic for `data`. */
export type BranchKind = (name: string, data: SimulatedData, random: Random) => Branch | undefined;

export interface Expected {
  readonly key: string;
  readonly text: string;
}

/** Checks that each expected result appears once, in any order. */
export function sameBag(lines: readonly Line[], answers: readonly Expected[]): string | undefined {
  const counts = new Map<string, number>();
  for (const { key, text } of answers) add(counts, `${key}: ${text}`, 1);
  for (const { key, text } of lines) add(counts, `${key}: ${text}`, -1);
  for (const [text, left] of counts) {
    if (left > 0) return `${text}: ${left} too few`;
    if (left < 0) return `${text}: ${-left} too many`;
  }
  return undefined;
}

/** Checks that each expected result appears once, and in order within its key. */
export function sameSequences(
  lines: readonly Line[],
  answers: readonly Expected[],
): string | undefined {
  const found = textsByKey(lines);
  const expected = textsByKey(answers);
  for (const key of new Set([...found.keys(), ...expected.keys()])) {
    const texts = (found.get(key) ?? []).join(" ");
    const right = (expected.get(key) ?? []).join(" ");
    if (texts !== right) return `${key} is ${texts}, and should be ${right}`;
  }
  return undefined;
}

export function groupedBy<T>(values: readonly T[], of: (value: T) => string): Map<string, T[]> {
  const groups = new Map<string, T[]>();
  for (const value of values) {
    const group = groups.get(of(value));
    if (group) group.push(value);
    else groups.set(of(value), [value]);
  }
  return groups;
}

function textsByKey(answers: readonly Expected[]): Map<string, readonly string[]> {
  const groups = groupedBy(answers, ({ key }) => key);
  return new Map([...groups].map(([key, same]) => [key, same.map(({ text }) => text)]));
}

function add(counts: Map<string, number>, text: string, by: number): void {
  counts.set(text, (counts.get(text) ?? 0) + by);
}
