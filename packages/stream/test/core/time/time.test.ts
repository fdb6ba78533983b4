import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import type { Channel } from "../../../src/core/channels/channel.ts";
import { KeyTimer } from "../../../src/core/state/key-timer.ts";
import { TimerHeap } from "../../../src/core/state/timer-heap.ts";
import { KeyTimers } from "../../../src/core/state/key-timers.ts";
import {
  boundedDisorder,
  createPipeline,
  fromArray,
  MemorySink,
  punctuated,
  type WatermarkStrategy,
} from "../../../src/index.ts";
import { Job } from "../../../src/job/job.ts";
import { v8Codec } from "../../../src/checkpoint/v8-codec.ts";
import { BOUND_MS, events, inBound } from "../../events.ts";
import { backends } from "../../backends.ts";

describe.each(backends)("state $name", ({ runForTest, keyedRows, runs }) => {
  interface Mark {
    readonly atMs: number;
    readonly watermarkMs?: number;
  }

  /** A channel that logs every event it receives. */
  class Tape implements Channel<unknown> {
    readonly events: string[] = [];
    next: Channel<unknown> | undefined;
    record(): void {
      this.events.push("record");
    }
    watermark(ms: number): void {
      this.events.push(`watermark ${ms}`);
    }
    idle(): void {
      this.events.push("idle");
    }
    barrier(id: number): void {
      this.events.push(`barrier ${id}`);
      this.next?.barrier(id);
    }
    end(): void {
      this.events.push("end");
    }
  }

  /** Builds a job that sends the union of two sources to a `Tape`. */
  function taped(strategy: WatermarkStrategy<Mark>): { job: Job; tape: Tape } {
    const pipeline = createPipeline();
    const left = pipeline.from(fromArray<Mark>([]), { watermarks: strategy }).named("left");
    const right = pipeline.from(fromArray<Mark>([]), { watermarks: strategy }).named("right");
    left.union(right).to(new MemorySink(), "sink");
    const tape = new Tape();
    const create = (_: unknown, next: Channel<unknown>): Channel<unknown>[] => {
      tape.next = next;
      return [tape];
    };
    const graph = pipeline.graph.map((node) =>
      node.role === "sink" ? { ...node, role: "operator" as const, create } : node,
    );
    return { job: new Job(graph, { codec: v8Codec, keyGroups: 128, nowMs: 0 }), tape };
  }

  function push(job: Job, source: string, ...marks: readonly Mark[]): void {
    job.sources.get(source)?.push({ records: marks, position: undefined });
  }

  const disordered = boundedDisorder<Mark>(({ atMs }) => atMs, 5, { idleAfterMs: 100 });

  describe("watermarks", () => {
    it("of boundedDisorder make exactly the records beyond the bound late", async () => {
      await fc.assert(
        fc.property(events(60), async (input) => {
          const sink = new MemorySink<boolean>();
          const pipeline = createPipeline();
          pipeline
            .from(fromArray(input), { watermarks: inBound })
            .keyBy(({ key }) => key)
            .process<boolean>((context) => ({
              onRecord: ({ atMs }) => context.emit(atMs <= context.watermarkMs),
            }))
            .to(sink, "sink");
          await runForTest(pipeline);
          let highestMs = -Infinity;
          const isLate = input.map(({ atMs }) => {
            const late = atMs < highestMs - BOUND_MS;
            highestMs = Math.max(highestMs, atMs);
            return late;
          });
          expect(sink.committed).toEqual(isLate);
        }),
        runs(),
      );
    });

    it("of a union are the minimum of its inputs", () => {
      const { job, tape } = taped(disordered);
      push(job, "left", { atMs: 100 });
      push(job, "right", { atMs: 50 }, { atMs: 60 });
      push(job, "left", { atMs: 200 });
      expect(tape.events.filter((text) => text.startsWith("w"))).toEqual([
        "watermark 44",
        "watermark 54",
      ]);
    });

    it("ignore an idle source until it has records again", () => {
      const { job, tape } = taped(disordered);
      push(job, "left", { atMs: 50 });
      push(job, "right", { atMs: 10 });
      job.tick(99);
      push(job, "left", { atMs: 100 });
      job.tick(100);
      expect(tape.events.at(-1)).toBe("watermark 94");
      push(job, "right", { atMs: 20 });
      push(job, "left", { atMs: 300 });
      expect(tape.events.at(-2)).toBe("record");
      expect(tape.events.at(-1)).toBe("record");
      job.tick(1_000);
      expect(tape.events.slice(-2)).toEqual(["watermark 294", "idle"]);
    });

    it("of punctuated come from the records and never decrease", () => {
      const { job, tape } = taped(
        punctuated(
          ({ atMs }) => atMs,
          ({ watermarkMs }) => watermarkMs,
        ),
      );
      for (const source of ["left", "right"]) {
        push(job, source, { atMs: 1 }, { atMs: 2, watermarkMs: 2 }, { atMs: 3, watermarkMs: 1 });
      }
      expect(tape.events.filter((text) => text !== "record")).toEqual(["watermark 2"]);
    });

    it("reject a timestamp that is not a number, and name the source", () => {
      const { job } = taped(disordered);
      expect(() => push(job, "left", { atMs: Number.NaN })).toThrow(
        "left failed at the record { atMs: NaN }: its timestamp must be a number of milliseconds, not NaN",
      );
    });
  });

  describe("barriers", () => {
    it("are forwarded once, when they have reached all inputs of a union", () => {
      const { job, tape } = taped(disordered);
      push(job, "left", { atMs: 1 });
      job.checkpoint(7);
      push(job, "right", { atMs: 1 });
      expect(tape.events).toEqual(["record", "barrier 7", "record", "watermark -5"]);
    });

    it("block an input until the other inputs have the barrier", () => {
      const { job } = taped(disordered);
      job.sources.get("left")?.barrier(1);
      expect(() => push(job, "left", { atMs: 1 })).toThrow("read while it is under backpressure");
    });
  });

  describe("timers", () => {
    type Call =
      | { readonly kind: "set" | "delete"; readonly key: number; readonly atMs: number }
      | { readonly kind: "fire"; readonly atMs: number };
    const key = fc.nat(3);
    const atMs = fc.nat(6); // few, so that timers share their times
    const calls: fc.Arbitrary<Call[]> = fc.array(
      fc.oneof(
        { weight: 4, arbitrary: fc.record({ kind: fc.constant("set" as const), key, atMs }) },
        { weight: 2, arbitrary: fc.record({ kind: fc.constant("delete" as const), key, atMs }) },
        { weight: 1, arbitrary: fc.record({ kind: fc.constant("fire" as const), atMs }) },
      ),
      { maxLength: 100, size: "max" },
    );

    it("fire once each, ordered by time and then by when they were set", async () => {
      await fc.assert(
        fc.property(calls, (sequence) => {
          const rows = keyedRows<number>();
          const timers = new KeyTimers(rows);
          let naive: { key: number; atMs: number }[] = [];
          for (const call of sequence) {
            if (call.kind === "fire") {
              const fired: { key: number; atMs: number }[] = [];
              timers.fire("event", call.atMs, ({ key: of, timeMs }) => {
                fired.push({ key: of, atMs: timeMs });
              });
              const due = naive.filter((one) => one.atMs <= call.atMs);
              expect(fired).toEqual(due.toSorted((a, b) => a.atMs - b.atMs));
              naive = naive.filter((one) => one.atMs > call.atMs);
              continue;
            }
            const isSame = (one: { key: number; atMs: number }): boolean =>
              one.key === call.key && one.atMs === call.atMs;
            rows.select(call.key);
            if (call.kind === "delete") {
              timers.delete("event", call.atMs);
              naive = naive.filter((one) => !isSame(one));
            } else {
              timers.set("event", call.atMs);
              if (!naive.some(isSame)) naive.push({ key: call.key, atMs: call.atMs });
            }
            expect(timers.size).toBe(naive.length);
            expect(rows.size).toBe(new Set(naive.map((one) => one.key)).size);
          }
        }),
        runs(),
      );
    });

    it("leave the heap in time order, after any removals", async () => {
      await fc.assert(
        fc.property(
          fc.array(fc.nat(50), { maxLength: 60 }),
          fc.array(fc.nat()),
          (times, removals) => {
            const heap = new TimerHeap<number>();
            let naive = times.map(
              (timeMs, sequence) => new KeyTimer(0, "event", timeMs, 0, sequence),
            );
            for (const timer of naive) heap.add(timer);
            for (const at of removals) {
              const removed = naive[at % naive.length];
              if (!removed) break;
              heap.remove(removed);
              naive = naive.filter((timer) => timer !== removed);
            }
            const out: KeyTimer<number>[] = [];
            for (let first = heap.earliest; first; first = heap.earliest) {
              heap.remove(first);
              out.push(first);
            }
            expect(out).toEqual(naive.toSorted((a, b) => a.timeMs - b.timeMs));
          },
        ),
        runs(),
      );
    });

    it("in processing time fire when the clock reaches them", async () => {
      const sink = new MemorySink<string>();
      const pipeline = createPipeline();
      pipeline
        .from(fromArray([1, 2, 3, 4], { batchSize: 1 }))
        .keyBy((value) => value % 2)
        .process<string>((context) => ({
          onRecord: () => context.setTimer("processing", 25),
          onTimer: (timeMs, domain) =>
            context.emit(`${context.key} ${domain} ${timeMs} at ${context.processingTimeMs}`),
        }))
        .to(sink, "sink");
      await runForTest(pipeline, { batchMs: 10 });
      expect(sink.committed).toEqual([
        "1 processing 25 at 30",
        "0 processing 25 at 30",
        "0 processing 25 at 40", // set after its time had passed
      ]);
    });
  });
});
