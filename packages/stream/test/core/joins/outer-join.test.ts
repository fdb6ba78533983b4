import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import type { CheckpointLayer } from "../../../src/core/state/layer.ts";
import { Job } from "../../../src/job/job.ts";
import { v8Codec } from "../../../src/checkpoint/v8-codec.ts";
import { type Kind, pipelineOf, push, type View } from "../state/busy-keys.ts";

type Outer = "left" | "right" | "full" | undefined;
interface Arrival extends View {
  readonly source: "views" | "others";
}

const DISORDER_MS = 4;
const pieces = { rows: 512, atOnceRows: 0, split: { wholeBytes: 150, partBytes: 60 } };

/** Emits `LEFT RIGHT at TIME`, and fails if a result is behind the watermark. */
function joining(fromMs: number, toMs: number, outer: Outer): Kind["build"] {
  return (views, others) =>
    views
      .intervalJoin(
        others,
        { fromMs, toMs, outer: outer as "full" },
        (one, other) => `${one?.id} ${other?.id}`,
      )
      .named("join")
      .keyBy(() => 0)
      .process((context) => ({
        onRecord(pair, atMs) {
          expect(atMs).toBeGreaterThan(context.watermarkMs);
          context.emit(`${pair} at ${atMs}`);
        },
      }));
}

function start(build: Kind["build"], restored: readonly CheckpointLayer[]): Job {
  const options = { codec: v8Codec, keyGroups: 1, nowMs: 0, restored, pieces };
  return new Job(pipelineOf(build, DISORDER_MS).graph, options);
}

function finish(job: Job): readonly unknown[] {
  for (const source of job.sources.values()) job.end(source);
  return job.sinks.get("out")!.drain();
}

/** The results that must exist when `seen` have arrived and the watermark is at `watermarkMs`. */
function naive(
  seen: readonly Arrival[],
  fromMs: number,
  toMs: number,
  outer: Outer,
  watermarkMs: number,
): string[] {
  const lefts = seen.filter(({ source }) => source === "views");
  const rights = seen.filter(({ source }) => source === "others");
  const belong = (one: View, other: View): boolean =>
    other.atMs - one.atMs >= fromMs && other.atMs - one.atMs <= toMs;
  const results: string[] = [];
  for (const one of lefts) {
    const partners = rights.filter((other) => belong(one, other));
    for (const { id, atMs } of partners)
      results.push(`${one.id} ${id} at ${Math.max(one.atMs, atMs)}`);
    if (!outer || outer === "right" || partners.length > 0 || one.atMs + toMs > watermarkMs)
      continue;
    results.push(`${one.id} undefined at ${one.atMs + Math.max(0, toMs)}`);
  }
  for (const other of outer && outer !== "left" ? rights : []) {
    if (lefts.some((one) => belong(one, other)) || other.atMs - fromMs > watermarkMs) continue;
    results.push(`undefined ${other.id} at ${other.atMs + Math.max(0, -fromMs)}`);
  }
  return results.toSorted();
}

const arrivals = fc
  .array(fc.tuple(fc.constantFrom("views", "others"), fc.nat(DISORDER_MS - 1)), {
    maxLength: 20,
    size: "max",
  })
  .map((all) =>
    all.map(([source, lagMs], id): Arrival => ({ source, id, atMs: 2 * id - lagMs, agent: "" })),
  );

describe("an outer interval join", () => {
  it.each([undefined, "left", "right", "full"] as const)(
    "emits each result as soon as it is certain, with a restore after every record: %s",
    async (outer) => {
      const property = fc.property(
        arrivals,
        fc.integer({ min: -9, max: 5 }),
        fc.nat(9),
        (all, fromMs, spanMs) => {
          const toMs = fromMs + spanMs;
          const build = joining(fromMs, toMs, outer);
          const layers: CheckpointLayer[] = [];
          const results: string[] = [];
          for (const [at, arrival] of all.entries()) {
            const job = start(build, layers);
            results.push(...push(job, [arrival], arrival.source).map(String));
            layers.push(job.checkpoint(at + 1));
            const watermarkMs = Math.min(
              ...[...job.sources.values()].map((one) => one.watermarkMs),
            );
            expect(results.toSorted()).toEqual(
              naive(all.slice(0, at + 1), fromMs, toMs, outer, watermarkMs),
            );
          }
          results.push(...finish(start(build, layers)).map(String));
          expect(results.toSorted()).toEqual(naive(all, fromMs, toMs, outer, Infinity));
        },
      );
      await fc.assert(property, { numRuns: 15 });
    },
  );

  it("resumes the state of an inner join, and never reports its matched records", () => {
    const inner = start(joining(0, 5, undefined), []);
    push(inner, [{ id: 1, atMs: 1, agent: "" }]);
    expect(push(inner, [{ id: 2, atMs: 2, agent: "" }], "others")).toEqual(["1 2 at 2"]);
    const job = start(joining(0, 5, "full"), [inner.checkpoint(1)]);
    push(job, [{ id: 3, atMs: 3, agent: "" }]);
    expect(finish(job)).toEqual(["3 undefined at 8"]);
  });

  it("rejects an unknown side", () => {
    expect(() => start(joining(0, 5, "both" as Outer), [])).toThrow("outer");
  });
});
