import { describe, expect, it, vi } from "vitest";
import { changesOf, layersOf } from "../../../src/core/state/changelog.ts";
import type { CheckpointLayer } from "../../../src/core/state/layer.ts";
import type { ProcessFactory } from "../../../src/core/operators/process.ts";
import { createPipeline, fromArray, MemorySink } from "../../../src/index.ts";
import { Job } from "../../../src/job/job.ts";
import { v8Codec } from "../../../src/checkpoint/v8-codec.ts";

type Factory = ProcessFactory<string, string, unknown>;

/** Starts a job whose records are their own keys. `push` returns the output. */
function start(factory: Factory, restored: readonly CheckpointLayer[] = [], migrated?: string) {
  const pipeline = createPipeline();
  const stream = pipeline.from(fromArray<string>([])).named("in").keyBy(String).process(factory);
  if (migrated) stream.migrateState(migrated, { version: 2, migrate: String });
  stream.named("state").to(new MemorySink(), "out");
  const job = new Job(pipeline.graph, { codec: v8Codec, keyGroups: 4, nowMs: 0, restored });
  const push = (...records: string[]): readonly unknown[] => {
    job.sources.get("in")?.push({ records, position: undefined });
    return job.sinks.get("out")?.drain() ?? [];
  };
  return { job, push };
}

/** Counts the records of each key in a typed array, which it modifies in place. */
const counting: Factory = (context) => {
  const state = context.state.value<Uint8Array>("count");
  return {
    onRecord() {
      if (!state.get()) state.set(new Uint8Array(1));
      context.emit(++state.get()![0]!);
    },
  };
};

describe("restored state", () => {
  it("includes changes made in place to an object from any kind of state", () => {
    const factory: Factory = (context) => {
      const value = context.state.value<{ count: number }>("value");
      const list = context.state.list<{ count: number }>("list");
      const map = context.state.map<string, { count: number }>("map");
      const first = context.state.reducing<{ count: number }>("first", (before) => before);
      const readers: Record<string, () => { count: number } | undefined> = {
        value: () => value.get(),
        list: () => list.get()[0],
        map: () => map.get("a"),
        entries: () => map.entries().get("a"),
        reducing: () => first.get(),
      };
      return {
        onRecord(key) {
          const counter = readers[key]?.();
          if (counter) return context.emit(++counter.count);
          value.set({ count: 1 });
          list.add({ count: 1 });
          map.set("a", { count: 1 });
          first.add({ count: 1 });
        },
      };
    };
    const keys = ["value", "list", "map", "entries", "reducing"];
    const { job, push } = start(factory);
    const layers = [1, 2].map((id) => {
      push(...keys);
      return job.checkpoint(id);
    });
    expect(start(factory, layers).push(...keys)).toEqual([3, 3, 3, 3, 3]);
  });

  it("shares no memory with its checkpoint, so a second restore gives the same state", () => {
    const { job, push } = start(counting);
    push("a");
    const layers = [job.checkpoint(1)];
    expect(start(counting, layers).push("a")).toEqual([2]);
    expect(start(counting, layers).push("a")).toEqual([2]);
  });

  it("preserves the type and contents of binary values", () => {
    const bytes = Uint8Array.of(1, 2, 3);
    const values = [bytes, Buffer.from("ab"), Float64Array.of(0.5), new DataView(bytes.buffer, 1)];
    const encoded = v8Codec.encode(values);
    const decoded = v8Codec.decode(encoded);
    encoded.fill(0);
    expect(decoded).toStrictEqual(values);
  });

  it("distinguishes keys with lone surrogates in a changelog stored as UTF-8", () => {
    const keys = ["\uD83D", "\uD83E", "\uFFFD"];
    const { job, push } = start(counting);
    push(...keys);
    const changes = changesOf(job.checkpoint(1), v8Codec).map(({ key, value }) => {
      return { key: Buffer.from(key).toString(), value };
    });
    expect(start(counting, layersOf(changes, v8Codec)).push(...keys)).toEqual([2, 2, 2]);
  });

  it("still expires after states were reordered, and its timers never reach onTimer", () => {
    const onTimer = vi.fn<() => void>();
    const version =
      (before: readonly string[]): Factory =>
      ({ state }) => {
        for (const name of before) state.value(name);
        const seen = state.value("seen", { ttlMs: 10 });
        return { onRecord: () => seen.set(true), onTimer };
      };
    const first = start(version([]));
    first.push("a");
    const { job } = start(version(["added"]), [first.job.checkpoint(1)]);
    job.tick(100);
    expect(onTimer).not.toHaveBeenCalled();
    const changes = changesOf(job.checkpoint(2), v8Codec);
    expect(changes).toContainEqual({ key: "state/string/a", value: null });
  });
});

describe("incorrect use of state", () => {
  it("rejects a state that is declared in onRecord, which no restart could restore", () => {
    const job = start(({ state }) => ({ onRecord: () => state.value("lazy").set(1) }));
    expect(() => job.push("a")).toThrow("state lazy is declared too late");
  });

  it("rejects a write without a current key", () => {
    const factory: Factory = ({ state }) => {
      state.value("count").set(0);
      return { onRecord() {} };
    };
    expect(() => start(factory)).toThrow("only while a keyed record or timer is processed");
  });

  it.each([
    [1_000, "ttl must be an object, not 1000"],
    [{ ttlMs: "5" }, "ttl.ttlMs must be a finite number greater than 0"],
    [{ ttlMs: 5, domain: "events" }, "ttl.domain must be"],
    [{ ttlMs: 5, refreshOn: "read" }, "ttl.refreshOn must be"],
    [{ ttlMs: 5, refreshon: "write" }, 'refreshon"; valid options: domain, refreshOn, ttlMs'],
  ])("rejects the time to live %j", (ttl, message) => {
    const factory: Factory = ({ state }) => {
      state.value("count", ttl as never);
      return { onRecord() {} };
    };
    expect(() => start(factory)).toThrow(message);
  });

  it("rejects a migration of an unknown state", () => {
    expect(() => start(counting, [], "cuont")).toThrow(
      expect.objectContaining({
        code: "invalid-option",
        message: expect.stringContaining("unknown state cuont; its states are: count"),
      }),
    );
  });
});
