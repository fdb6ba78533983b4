import { integerBetween } from "@quorate/runtime";
import type { SimulatedEvent } from "../simulated-events.ts";
import { type Expected, type BranchKind, groupedBy, sameBag, sameSequences } from "./branch.ts";
import { generateInput, MAX_COPIES } from "./input.ts";

const count = {
  create: () => 0,
  add: (before: number): number => before + 1,
  result: (value: number) => value,
};

/** A running count. Each number from 1 must appear once per key, in any order. */
export const rollingCount: BranchKind = (branch, data, random) => {
  const input = generateInput(data, random);
  const groups = groupedBy(input.events, ({ key }) => key);
  const results = [...groups].flatMap(([key, events]): Expected[] =>
    events.map((_, at) => ({ key, text: `${at + 1}` })),
  );
  return {
    name: `${branch}: rolling count`,
    clearsState: [],
    maxPerEvent: MAX_COPIES,
    build: (sources) =>
      input
        .build(sources)
        .keyBy(({ key }) => key)
        .aggregate(count, (value, key) => ({ branch, key, text: `${value}` })),
    check: (lines) => sameBag(lines, results),
  };
};

/** Running sums, in split order. */
export const rollingSum: BranchKind = (branch, data, random) => {
  const input = generateInput(data, random);
  const results: Expected[] = [];
  for (const [key, events] of groupedBy(input.events, ({ own }) => own)) {
    let sum = 0;
    for (const { value } of events) results.push({ key, text: `${(sum += value)}` });
  }
  return {
    name: `${branch}: rolling sum`,
    clearsState: [],
    maxPerEvent: MAX_COPIES,
    build: (sources) =>
      input
        .build(sources)
        .keyBy(({ own }) => own)
        .reduce((before, event) => ({ ...event, value: before.value + event.value }))
        .map(({ own, value }) => ({ branch, key: own, text: `${value}` })),
    check: (lines) => sameSequences(lines, results),
  };
};

/** Windows of a fixed number of records per key, in split order. */
export const countWindow: BranchKind = (branch, data, random) => {
  const input = generateInput(data, random);
  const size = integerBetween(random, 1, 4);
  const results: Expected[] = [];
  for (const [key, events] of groupedBy(input.events, ({ own }) => own)) {
    for (let at = 0; at < events.length; at += size) {
      results.push({ key, text: idsOf(events.slice(at, at + size)) });
    }
  }
  return {
    name: `${branch}: count window of ${size}`,
    clearsState: [],
    maxPerEvent: MAX_COPIES,
    build: (sources) =>
      input
        .build(sources)
        .keyBy(({ own }) => own)
        .countWindow(size)
        .aggregate(gathered, (ids, { key }) => ({ branch, key, text: ids.join() })),
    check: (lines) => sameSequences(lines, results),
  };
};

/** Collects IDs in arrival order. */
const gathered = {
  create: (): string[] => [],
  add: (ids: string[], { id }: SimulatedEvent): string[] => {
    ids.push(id);
    return ids;
  },
  result: (ids: string[]): readonly string[] => ids,
};

function idsOf(events: readonly SimulatedEvent[]): string {
  return events.map(({ id }) => id).join();
}
