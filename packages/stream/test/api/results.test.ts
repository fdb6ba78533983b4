import { setImmediate } from "node:timers/promises";
import { describe, expect, it } from "vitest";
import {
  createPipeline,
  fixedDelay,
  fromArray,
  memoryCheckpoints,
  MemorySink,
  type Source,
} from "../../src/index.ts";

const upTo = (length: number): number[] => Array.from({ length }, (_, at) => at);
const numbers = (length: number) => createPipeline().from(fromArray(upTo(length)));

async function all<T>(records: AsyncIterable<T>, into: T[] = []): Promise<T[]> {
  for await (const record of records) into.push(record);
  return into;
}

/** An endless source of 0, 1, 2 and so on, which reports what the run does with it. */
function counter() {
  const seen = { read: 0, isOpen: false };
  const source: Source<number> = {
    *open({ positions }) {
      seen.isOpen = true;
      try {
        for (seen.read = (positions.get("") as number) ?? 0; ;) {
          yield { records: [seen.read++], position: seen.read };
        }
      } finally {
        seen.isOpen = false;
      }
    },
  };
  return { seen, stream: createPipeline().from(source) };
}

describe("results", () => {
  it("yields every record in order, commits the other sinks, and can be called again", async () => {
    const stream = numbers(100);
    const other = new MemorySink<number>();
    stream.to(other, "results");
    expect(await all(stream.results())).toEqual(upTo(100));
    expect(other.committed).toEqual(upTo(100));
    expect(await all(stream.results())).toEqual(upTo(100));
  });

  it.each([
    [{}, 16],
    [{ sinkRecords: 3 }, 3],
  ])("with %j, runs at most %i records ahead of the loop", async (options, limit) => {
    let produced = 0;
    let ahead = 0;
    const counted = numbers(200).map((value) => (produced++, value));
    for await (const value of counted.results(options)) {
      await setImmediate();
      ahead = Math.max(ahead, produced - value);
    }
    expect(ahead).toBe(limit);
  });

  it("closes an endless source when the loop breaks or throws", async () => {
    const { seen, stream } = counter();
    const results = stream.results();
    for await (const value of results) if (value === 40) break;
    expect(seen.isOpen).toBe(false);
    expect(await results.run.done).toBe("cancelled");
    const failing = async () => {
      for await (const value of stream.results()) if (value === 40) throw new Error("mine");
    };
    await expect(failing()).rejects.toThrow("mine");
    expect(seen.isOpen).toBe(false);
  });

  it("ends a pending next() when it is closed while the input is quiet", async () => {
    const quiet = {
      open: () => ({ [Symbol.asyncIterator]: () => ({ next: () => new Promise(() => {}) }) }),
    };
    const results = createPipeline().from(quiet).results();
    const next = results.next();
    await setImmediate();
    await results.return();
    expect(await next).toEqual({ done: true, value: undefined });
  });

  it("throws the reason of an aborted signal, and yields nothing more", async () => {
    const controller = new AbortController();
    const results = numbers(100).results({ signal: controller.signal });
    await results.next();
    controller.abort(new Error("enough"));
    await expect(results.next()).rejects.toThrow("enough");
    await expect(all(numbers(1).results({ signal: controller.signal }))).rejects.toThrow("enough");
  });

  it.each([0, 15, 16, 31, 39])(
    "stores no checkpoint that covers record %i while the loop works on it",
    async (unfinished) => {
      const checkpoints = memoryCheckpoints();
      const results = numbers(40).results({ checkpoints });
      for await (const value of results) {
        results.run.savepoint({ write: async () => {} }).catch(() => {});
        for (let turn = 0; turn < 5; turn++) await setImmediate();
        if (value === unfinished) break;
      }
      const rest = await all(numbers(40).results({ checkpoints }));
      expect(rest).toEqual(upTo(40).slice(rest[0]));
      expect(rest).toContain(unfinished);
      expect(rest[0]).toBeGreaterThanOrEqual(unfinished - 32);
    },
  );

  it("after stop(), ends the loop where the next run resumes", async () => {
    const checkpoints = memoryCheckpoints();
    const results = numbers(500).results({ checkpoints });
    const received: number[] = [];
    for await (const value of results) if (received.push(value) === 20) void results.run.stop();
    expect(await results.run.done).toBe("stopped");
    expect(received.length).toBeLessThan(500);
    expect(await all(numbers(500).results({ checkpoints }), received)).toEqual(upTo(500));
  });

  describe("if the run fails", () => {
    const failingOnce = () => {
      let failures = 0;
      return numbers(40).map((value) => {
        if (value === 20 && failures++ === 0) throw new Error("once");
        return value;
      });
    };

    it("throws from the loop and repeats nothing, even with checkpoints", async () => {
      const received: number[] = [];
      const results = failingOnce().results({ checkpoints: memoryCheckpoints() });
      await expect(all(results, received)).rejects.toMatchObject({ code: "record-failed" });
      expect(received).toEqual(upTo(16));
    });

    it("repeats the records after the last checkpoint if restart is set", async () => {
      const results = failingOnce().results({
        restart: fixedDelay({ delayMs: 0 }),
        onRestart() {},
      });
      expect(await all(results)).toEqual([...upTo(16), ...upTo(40)]);
    });
  });
});
