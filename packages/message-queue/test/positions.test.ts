import { describe, expect, it } from "vitest";
import * as commands from "../src/core/commands.ts";
import { lag } from "../src/core/queries.ts";
import { COMMAND_VERSION, emptyState, keyOf } from "../src/core/state.ts";
import { batchOf } from "./fixtures.ts";

const MEMBER = { instance: null, client: "", host: "", sessionMs: 1, rebalanceMs: 1 };

/** The state machine with a topic `t` and a group `g`, as a leader of this version drives it. */
function core({ partitions = 1, version = COMMAND_VERSION } = {}) {
  const state = emptyState();
  const step = { state, atMs: 0, version, store: () => {} };
  const run = (name, argument) => ({ ...commands })[name](step, argument);
  run("createTopic", { id: "id", name: "t", partitions });
  const beat = { ...MEMBER, group: "g", member: "m", protocolType: "worker", assignor: null };
  const leaseOf = (index) => ({ group: "g", member: "m", key: keyOf("id", index), lease: "l" });
  const leave = () => run("removeMembers", { group: "g", members: ["m"] });
  const outsider = { group: "g", member: "", instance: null, epoch: -1 };
  const positionsAt = (offset) => new Map([[keyOf("id", 0), { offset, metadata: "" }]]);
  return {
    run,
    lags: () => lag(state, { name: "g" }).map((each) => each.lag),
    publish: (index, count) =>
      run("append", { key: keyOf("id", index), batch: batchOf(Array(count).fill(0)) }),
    take: (index, from = "earliest") => {
      run("reconcile", { ...beat, epoch: 0, topics: ["t"], owned: [] });
      return run("take", { ...leaseOf(index), from });
    },
    stopWithJobs: (offset, jobOffsets) => {
      const jobs = new Map(jobOffsets.map((each) => [each, [0, 1_000, 1_000]]));
      run("advance", { ...leaseOf(0), change: 1, offset, jobs });
      leave();
    },
    commit: (offset) => {
      leave();
      run("commitOffsets", { ...outsider, positions: positionsAt(offset) });
    },
    commitInTransaction: (offset) => {
      const holder = run("holdTransactions", { id: "x", producer: -1, epoch: -1, timeoutMs: 1 });
      run("addToTransaction", { ...holder, keys: [] });
      run("commitInTransaction", { ...outsider, holder, positions: positionsAt(offset) });
      run("endTransaction", { ...holder, commits: true });
    },
  };
}

describe('a group with from: "latest"', () => {
  it("reads a partition that was added after it started from the first message", () => {
    const { run, publish, take, lags } = core();
    publish(0, 3);
    expect(take(0, "latest").offset).toBe(3);
    run("changeTopic", { name: "t", partitions: 2 });
    publish(1, 5);
    expect(take(1, "latest").offset).toBe(0);
    expect(lags()).toEqual([0, 5]);
  });

  it("starts in all partitions at the same instant", () => {
    const { publish, take } = core({ partitions: 2 });
    publish(1, 3);
    take(0, "latest");
    publish(1, 4);
    expect(take(1, "latest").offset).toBe(3);
  });
});

describe("a Kafka client's commit", () => {
  it.each([
    ["the unchanged offset", 8, [2, 6]],
    ["a later offset", 10, [2, 6]],
    ["a reset to the end", -1, [2, 6]],
    ["an earlier offset", 6, [2]],
    ["a reset to the start", -2, []],
  ])("of %s keeps the jobs that the group will not read again", (_, offset, kept) => {
    for (const method of ["commit", "commitInTransaction"]) {
      const queue = core();
      queue.publish(0, 10);
      queue.take(0);
      queue.stopWithJobs(8, [2, 6]);
      queue[method](offset);
      expect([...(queue.take(0).jobs?.keys() ?? [])]).toEqual(kept);
    }
  });

  it("of -1 skips the existing messages, but not those published after it", () => {
    const { publish, commit, take, lags } = core();
    publish(0, 10);
    commit(-1);
    publish(0, 2);
    expect(lags()).toEqual([2]);
    expect(take(0).offset).toBe(10);
  });

  it('of -2 restarts at the first retained message, even with from: "latest"', () => {
    const { run, publish, commit, take } = core();
    publish(0, 10);
    run("dropBefore", { key: keyOf("id", 0), offset: 4 });
    commit(-2);
    expect(take(0, "latest").offset).toBe(4);
  });
});

it("replays the commands of version 1 with their original effects", () => {
  const { publish, take, stopWithJobs, commit } = core({ partitions: 2, version: 1 });
  take(0, "latest");
  publish(0, 10);
  publish(1, 5);
  stopWithJobs(8, [2]);
  commit(8);
  expect([take(0).jobs, take(1, "latest").offset]).toEqual([undefined, 5]);
});
