import { pause, pick, type Random } from "@quorate/runtime";
import { type DataStream, tumbling } from "../../src/index.ts";
import type { SimulatedData, SimulatedEvent } from "../simulated-events.ts";
import type { Line } from "../transactional-log.ts";
import { type Branch, type BranchKind, sameBag, sameSequences } from "./branch.ts";
import { generateInput, MAX_COPIES } from "./input.ts";

/**
 * Slow calls that sometimes fail. `ordered` preserves the order of a split, except after rescaling,
 * when calls that were in flight may resume in a different subtask.
 */
export const asyncCalls: BranchKind = (branch, data, random) => {
  const input = generateInput(data, random);
  const order = pick(random, ["ordered", "unordered"] as const);
  const maxInFlight = pick(random, [1, 3, 20]);
  const maxRetries = pick(random, [0, 2]);
  const results = input.events.map(({ id, split, own }) => ({ key: split, text: `${own} ${id}` }));
  return {
    name: `${branch}: ${order} calls, ${maxInFlight} at a time`,
    clearsState: [],
    maxPerEvent: Infinity,
    build: (sources, site) =>
      input.build(sources).asyncMap<Line>(
        async ({ id, split, own }) => {
          await pause(site.clock, site.callMs(), []);
          if (site.throws()) throw new Error(`the call for ${id} failed`);
          return { branch, key: split, text: `${own} ${id}` };
        },
        { order, maxInFlight, maxRetries },
      ),
    check: (lines, wasRescaled) =>
      order === "ordered" && !wasRescaled ? sameSequences(lines, results) : sameBag(lines, results),
  };
};

/**
 * An `asyncMap` that receives only watermarks, so no finished call ever flushes its queue. They wait
 * there while the source's records fill a second one downstream.
 */
export function noCalls(branch: string): Branch {
  return {
    name: `${branch}: watermarks without calls`,
    clearsState: [],
    maxPerEvent: 0,
    build: ([source], { clock }) =>
      source!
        .filter(() => false)
        .asyncMap((event) => event)
        .union(source!)
        .asyncMap((event) => pause(clock, 2, []).then(() => event), { maxInFlight: 1 })
        .flatMap<Line>(() => []),
    check: (lines) => sameBag(lines, []),
  };
}

/** Number of records that `cachedCalls` makes of each event. */
const PARTS = 40;

/**
 * Many calls that return immediately, as from a cache, between a few that do not. Their results
 * pile up behind a slow call, and the operator must hold no more than 100 × `maxInFlight`.
 */
export function cachedCalls(branch: string, data: SimulatedData, random: Random): Branch {
  const input = generateInput(data, random, 0);
  const order = pick(random, ["ordered", "unordered"] as const);
  const maxInFlight = pick(random, [2, 3]);
  const isExchanged = random.next() < 0.5;
  const results = input.events.map(({ id, split }) => ({ key: split, text: id }));
  return {
    name: `${branch}: mostly cached ${order} calls${isExchanged ? " after keyBy" : ""}`,
    clearsState: [],
    maxPerEvent: 1,
    build(sources, site) {
      const limit = 100 * maxInFlight;
      let held = 0;
      const enter = (): void => {
        if (!site.filledQueue) return;
        if (++held === limit / 2) site.filledQueue();
        // The parts of one event are not interrupted.
        if (held > site.subtasks * (limit + PARTS)) site.fail(new Error(`${branch} holds ${held}`));
      };
      const events = input.build(sources);
      return (isExchanged ? exchanged(events) : events)
        .flatMap<{ readonly line: Line; readonly part: number }>(({ id, split }, emit) => {
          for (let part = 0; part < PARTS; part++) {
            enter();
            emit({ line: { branch, key: split, text: id }, part });
          }
        })
        .asyncMap(
          (one) => (one.part > 0 ? one : pause(site.clock, site.callMs(), []).then(() => one)),
          { order, maxInFlight },
        )
        .flatMap<Line>(({ line, part }, emit) => {
          held--;
          if (part === 0) emit(line);
        });
    },
    check: (lines) => sameBag(lines, results),
  };
}

/** Sends the events to the subtasks of their keys, so that barriers queue up behind them. */
function exchanged(events: DataStream<SimulatedEvent>): DataStream<SimulatedEvent> {
  return events
    .keyBy(({ key }) => key)
    .process<SimulatedEvent>((context) => ({ onRecord: (event) => context.emit(event) }));
}

/** A window after asynchronous calls. Records that wait for a call must not become late. */
export const windowsOfCalls: BranchKind = (branch, data, random) => {
  if (data.isLate) return undefined;
  const input = generateInput(data, random);
  const order = pick(random, ["ordered", "unordered"] as const);
  const sizeMs = pick(random, [10, 40]);
  const start = (atMs: number): number => Math.floor(atMs / sizeMs) * sizeMs;
  const counts = new Map<string, number>();
  for (const { key, atMs, value } of input.events) {
    const name = `${key} ${start(atMs)}`;
    counts.set(name, (counts.get(name) ?? 0) + value);
  }
  const results = [...counts].map(([key, sum]) => ({ key, text: `${sum}` }));
  return {
    name: `${branch}: windows of ${order} calls`,
    clearsState: [branch],
    maxPerEvent: MAX_COPIES,
    build: (sources, site) =>
      input
        .build(sources)
        .asyncMap(
          async (event) => {
            await pause(site.clock, site.callMs(), []);
            return event;
          },
          { order, maxInFlight: 4 },
        )
        .keyBy(({ key }) => key)
        .window(tumbling(sizeMs))
        .aggregate(
          {
            create: () => 0,
            add: (sum: number, { value }) => sum + value,
            result: (sum: number) => sum,
          },
          (sum, { key, startMs }) => ({ branch, key: `${key} ${startMs}`, text: `${sum}` }),
        )
        .named(branch),
    check: (lines) => sameBag(lines, results),
  };
};
