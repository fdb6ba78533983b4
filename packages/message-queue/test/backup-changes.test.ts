import { seededRandom } from "@quorate/runtime";
import { describe, expect, it } from "vitest";
import { extendChain, markQueue, readChainEnd } from "../src/backup/internal.ts";
import { applyDelta, deltaOf } from "../src/backup/json-delta.ts";
import { MAX_RETAINED_CAPTURES, RETAIN_CAPTURE_MS } from "../src/backup/retained-captures.ts";
import { MAX_DEPTH } from "../src/backup/state-changes.ts";
import { groupOf, keyOf } from "../src/core/state.ts";
import { queueBackup } from "../src/backup/queue-backup.ts";
import { MessageQueue } from "../src/message-queue.ts";
import { started, upTo } from "./fixtures.ts";
import { virtualQueue } from "./worker-fixtures.ts";

it("a delta reproduces the exact JSON of any value, and is null only for an equal one", () => {
  const random = seededRandom(1);
  const below = (limit) => Math.floor(random.next() * limit);
  const generate = (depth) => {
    const some = (item) => upTo(below(4)).map(item);
    const kind = below(depth === 0 ? 2 : 5);
    if (kind < 2) return [null, 0, 1, "a", false][below(5)];
    if (kind < 4) return some(() => generate(depth - 1));
    return Object.fromEntries(
      some(() => [["key", "name", "value", "items"][below(4)], generate(depth - 1)]),
    );
  };
  for (const _ of upTo(20_000)) {
    const before = generate(below(4));
    const after = below(5) === 0 ? structuredClone(before) : generate(below(4));
    const delta = JSON.parse(JSON.stringify(deltaOf(before, after)));
    expect(JSON.stringify(applyDelta(before, delta))).toBe(JSON.stringify(after));
    if (delta === null) expect(JSON.stringify(before)).toBe(JSON.stringify(after));
  }
});

describe("a chain of changes", () => {
  /** Returns parts between which only the attempts of one job change. */
  async function chainOf(length: number, jobCount = 200) {
    const queue = await started();
    await queue.createTopic("t");
    const jobs = new Map(upTo(jobCount).map((offset) => [offset, [0, 1e12, 1e6]]));
    const key = keyOf((await queue.describeTopic("t")).id, 0);
    const { state } = MessageQueue.partsOf(queue).broker;
    groupOf(state, "g").positions.set(key, { offset: 0, metadata: "", jobs });
    const backup = queueBackup(queue);
    const parts = [];
    let end;
    for (const at of upTo(length)) {
      jobs.set(at % 100, [at + 1, 1e12, 1e6]);
      const position = await backup.capture();
      const part = extendChain(end, position, (await backup.export(position, end?.state)).chunks);
      const chunks = [];
      for await (const chunk of part.chunks) chunks.push(chunk);
      parts.push(async function* () {
        yield* chunks;
      });
      ({ end } = part);
    }
    return { parts, end };
  }

  it.each([100, 1_000])(
    "stores a state of %i jobs whole again after one difference for each of its KiB",
    async (jobCount) => {
      const { parts, end } = await chainOf(70, jobCount);
      const ends = await Promise.all(parts.map((_, at) => readChainEnd(parts.slice(0, at + 1))));
      const kibibytes = Math.ceil(JSON.stringify(end.state).length / 1_024);
      expect(Math.max(...ends.map(({ depth }) => depth))).toBe(kibibytes);
      const unreadable = () => expect.unreachable();
      expect(await readChainEnd(parts.with(0, unreadable))).toEqual(end);
    },
  );

  it("stores even a large state whole again after a limited number of differences", async () => {
    const { state } = (await chainOf(1, 40_000)).end;
    const depthAfter = (depth) =>
      extendChain({ state, depth }, state, (async function* () {})()).end.depth;
    expect([MAX_DEPTH - 1, MAX_DEPTH].map(depthAfter)).toEqual([MAX_DEPTH, 0]);
  });

  it("is rejected if a part is missing, although the messages are complete", async () => {
    const { parts } = await chainOf(3);
    const broken = parts.toSpliced(1, 1);
    await expect(readChainEnd(broken)).rejects.toMatchObject({ code: "corrupt" });
    await expect(readChainEnd(parts.slice(1))).rejects.toMatchObject({ code: "corrupt" });
    const target = await started();
    await expect(queueBackup(target).import(broken)).rejects.toThrow(/do not continue/);
    expect(await target.topics()).toEqual([]);
  });
});

describe("a leader", () => {
  it("retains only its newest captures, each with the state of its instant", async () => {
    const queue = await started();
    const fetches = [];
    for (const at of upTo(MAX_RETAINED_CAPTURES + 1)) {
      fetches.push(await markQueue(queue));
      await queue.createTopic(`t${at}`);
    }
    const states = await Promise.all(fetches.map((fetch) => fetch()));
    expect(states.map((state) => state?.topics.length)).toEqual(
      upTo(fetches.length).with(0, undefined),
    );
  });

  it("releases a capture when it expires", async () => {
    const { clock, run, queue } = await virtualQueue();
    const fetch = await run(markQueue(queue));
    await clock.advance(RETAIN_CAPTURE_MS + 1_000);
    expect(await run(fetch())).toBeUndefined();
  });
});
