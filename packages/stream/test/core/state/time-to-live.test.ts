import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { restoreKeyed } from "../../../src/core/state/keyed-layers.ts";
import type { OperatorLayer } from "../../../src/core/state/layer.ts";
import { KeyTimers } from "../../../src/core/state/key-timers.ts";
import {
  createPipeline,
  fromArray,
  MemorySink,
  punctuated,
  type TimeToLive,
} from "../../../src/index.ts";
import { Job } from "../../../src/job/job.ts";
import { v8Codec } from "../../../src/checkpoint/v8-codec.ts";
import { backends } from "../../backends.ts";

describe.each(backends)("state $name", ({ runForTest, keyedRows, runs }) => {
  type Step = {
    readonly kind: "write" | "read" | "add" | "clear";
    readonly key: string;
    readonly atMs: number;
  };

  const BATCH_MS = 10;
  const TTL_MS = 35;
  const steps: fc.Arbitrary<Step[]> = fc.array(
    fc.record({
      kind: fc.constantFrom("write" as const, "read" as const, "add" as const, "clear" as const),
      key: fc.constantFrom("a", "b"),
      atMs: fc.nat(120),
    }),
    { maxLength: 30, size: "max" },
  );
  const ttls: fc.Arbitrary<TimeToLive> = fc.record({
    ttlMs: fc.constant(TTL_MS),
    domain: fc.constantFrom("event" as const, "processing" as const),
    refreshOn: fc.constantFrom("write" as const, "read-and-write" as const),
  });

  /** Builds a pipeline that emits the length of the key's list at each read. */
  function stateful(input: readonly Step[], ttl: TimeToLive, sink = new MemorySink<string>()) {
    const pipeline = createPipeline();
    pipeline
      .from(fromArray(input, { batchSize: 1 }), {
        watermarks: punctuated(
          ({ atMs }) => atMs,
          (_, atMs) => atMs - 20,
        ),
      })
      .named("steps")
      .keyBy(({ key }) => key)
      .process<string>((context) => {
        const list = context.state.list<number>("list", ttl);
        let n = 0;
        return {
          onRecord({ kind }) {
            n++;
            // Only a read step emits, because reading may refresh the lifetime.
            if (kind === "read") context.emit(`${context.key} ${list.get().length}`);
            else if (kind === "write") list.set([n]);
            else if (kind === "add") list.add(n);
            else list.clear();
          },
        };
      })
      .named("state")
      .to(sink, "sink");
    return { pipeline, sink };
  }

  /** A reference model that stores each list's length and checks its expiry on access. */
  function naive(input: readonly Step[], { domain, refreshOn }: TimeToLive): readonly string[] {
    const kept = new Map<string, { length: number; expiresAtMs: number }>();
    let watermarkMs = -Infinity;
    const found: string[] = [];
    input.forEach(({ kind, key, atMs }, at) => {
      // The clock advances after each batch.
      const nowMs = domain === "event" ? watermarkMs : at * BATCH_MS;
      const touchedAtMs = domain === "event" ? atMs : nowMs;
      const one = kept.get(key);
      const before = one && one.expiresAtMs > nowMs ? one : undefined;
      const touch = (length: number): void => {
        const expiresAtMs = Math.max(before?.expiresAtMs ?? -Infinity, touchedAtMs + TTL_MS);
        kept.set(key, { length, expiresAtMs });
      };
      if (!before) kept.delete(key);
      if (kind === "read") {
        found.push(`${key} ${before?.length ?? 0}`);
        if (before && refreshOn === "read-and-write") touch(before.length);
      } else if (kind === "write") touch(1);
      else if (kind === "add") touch((before?.length ?? 0) + 1);
      else kept.delete(key);
      watermarkMs = Math.max(watermarkMs, atMs - 20);
    });
    return found;
  }

  describe("state with a time to live", () => {
    it("is readable until it expires and never afterwards, wherever a crash occurs", async () => {
      await fc.assert(
        fc.property(steps, ttls, fc.integer({ min: 1, max: 30 }), async (input, ttl, after) => {
          const { pipeline, sink } = stateful(input, ttl);
          // Processing time advances during a crash, so a replay would see more expired state.
          const crashes =
            ttl.domain === "event" ? [{ afterBatches: after, at: "batch" } as const] : [];
          await runForTest(pipeline, { batchMs: BATCH_MS, checkpointEvery: 4, crashes });
          expect(sink.committed).toEqual(naive(input, ttl));
        }),
        runs(300),
      );
    });

    it("leaves no rows or timers after it has expired", async () => {
      await fc.assert(
        fc.property(steps, ttls, (input, ttl) => {
          const { pipeline } = stateful(input, ttl);
          const job = new Job(pipeline.graph, { codec: v8Codec, keyGroups: 4, nowMs: 0 });
          const layers: OperatorLayer[] = [];
          const keep = (id: number): void => {
            layers.push(job.checkpoint(id).operators.get("state") as OperatorLayer);
          };
          input.forEach((step, at) => {
            job.sources.get("steps")?.push({ records: [step], position: at });
            job.tick(at * BATCH_MS);
            keep(at);
          });
          job.tick(1e9);
          job.sources.get("steps")?.end();
          keep(input.length);
          const rows = keyedRows<string>();
          for (const name of ["list", "list: expires at"]) rows.declare(name);
          const timers = new KeyTimers(rows);
          restoreKeyed(rows, timers, layers, v8Codec);
          expect([rows.size, timers.size]).toEqual([0, 0]);
        }),
        runs(100),
      );
    });

    it("survives when a later version adds or removes the time to live", () => {
      const restored: ReturnType<Job["checkpoint"]>[] = [];
      const start = (ttl?: TimeToLive): { job: Job; read: () => unknown } => {
        const pipeline = createPipeline();
        pipeline
          .from(fromArray<string>([]))
          .named("source")
          .keyBy(() => "key")
          .process<number>((context) => {
            const value = context.state.value<number>("value", ttl);
            return {
              onRecord: (kind) => (kind === "set" ? value.set(1) : context.emit(value.get() ?? 0)),
            };
          })
          .named("state")
          .to(new MemorySink(), "sink");
        const job = new Job(pipeline.graph, { codec: v8Codec, keyGroups: 4, nowMs: 0, restored });
        const push = (kind: string): void =>
          job.sources.get("source")?.push({ records: [kind], position: 0 });
        if (restored.length === 0) push("set");
        const read = (): unknown => {
          push("get");
          return job.sinks.get("sink")?.drain()[0];
        };
        return { job, read };
      };
      restored.push(start().job.checkpoint(1));
      const withTtl = start({ ttlMs: 10 });
      expect(withTtl.read()).toBe(1);
      restored.push(withTtl.job.checkpoint(2));
      expect(start().read()).toBe(1);
    });
  });
});
