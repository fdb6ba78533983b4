import { mock } from "node:test";
import type { Consensus } from "@quorate/replication/member";
import { defineState } from "@quorate/replication/replicate";
import { replicateInMemoryWith } from "@quorate/replication/replicate/internal";
import { expect, onTestFinished, test, vi } from "vitest";

const HOUR_MS = 3_600_000;
const WEEK_MS = 168 * HOUR_MS;

const alarms = defineState({
  state: { runs: [] as [name: string, atMs: number][] },
  actions: {
    set(_state, timers: [name: string, afterMs: number, everyMs?: number][]) {
      for (const [name, afterMs, everyMs] of timers)
        this.schedule(name, this.now + afterMs, "ring", name, everyMs);
      return this.now;
    },
    ring(state, name: string, everyMs?: number) {
      if (name === "broken") throw new Error("planned");
      state.runs.push([name, this.now]);
      if (everyMs !== undefined) this.schedule(name, this.now + everyMs, "ring", name, everyMs);
    },
  },
  queries: { runs: (state) => state.runs },
});

export function inMemoryCases(consensus: Consensus): void {
  async function start(timeoutMs?: number) {
    const cluster = await replicateInMemoryWith(consensus, { ...alarms, timeoutMs });
    onTestFinished(() => cluster.stop());
    return cluster;
  }

  test.each(["isolate", "restart"] as const)(
    "advance runs each due timer in order and at its own time, also after %s of the leader",
    async (fault) => {
      const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
      onTestFinished(() => warn.mockRestore());
      const cluster = await start();
      const { client, nodes } = cluster;
      const single = Array.from({ length: 1_100 }, (_, at): [string, number] => [
        `t${at}`,
        1 + HOUR_MS * (at < 20 ? 150 - 7 * at : 3),
      ]);
      const repeated = Array.from({ length: 28 }, (_, at): [string, number] => [
        "tick",
        6 * HOUR_MS * (at + 1),
      ]);
      const startMs = await client.actions.set([
        ...single,
        ["tick", 6 * HOUR_MS, 6 * HOUR_MS],
        ["broken", HOUR_MS],
      ]);
      const leader = nodes.findIndex((node) => node.status().isLeader);
      await Promise.all([
        cluster.advance(WEEK_MS / 2),
        cluster.advance(WEEK_MS / 2),
        Promise.resolve(cluster[fault](Math.max(0, leader))),
      ]);
      const expected = [...single, ...repeated]
        .sort((a, b) => a[1] - b[1])
        .map(([name, afterMs]) => [name, startMs + afterMs]);
      for (const node of nodes.toSpliced(Math.max(0, leader), 1))
        expect(node.readLocal(({ runs }) => runs)).toEqual(expected);
      expect(await client.queries.runs()).toEqual(expected);
      expect(nodes.map((node) => node.metrics().clockSkewMs)).toEqual([0, 0, 0]);
      expect(warn.mock.calls.map(([, options]) => options?.code)).not.toContain(
        "QUORATE_CLOCK_SKEW",
      );
    },
  );

  test("advancing fake timers runs the cluster's timers", async () => {
    vi.useFakeTimers({ toFake: ["Date", "setTimeout", "clearTimeout"] });
    onTestFinished(() => void vi.useRealTimers());
    const { client } = await start();
    await client.actions.set([["a", 3_000]]);
    await vi.advanceTimersByTimeAsync(5_000);
    expect(await client.queries.runs()).toHaveLength(1);
  });

  test("a cluster that outlives the mock timers of node:test leaves the next test's timers alone", async () => {
    onTestFinished(() => mock.timers.reset());
    mock.timers.enable({ apis: ["setTimeout"] });
    const cluster = await start();
    mock.timers.reset();
    mock.timers.enable({ apis: ["setTimeout"] });
    const fire = vi.fn<() => void>();
    for (let ms = 1; ms <= 20; ms++) setTimeout(fire, ms);
    await cluster.stop();
    mock.timers.tick(20);
    expect(fire).toHaveBeenCalledTimes(20);
  });

  test("the cluster runs under fake timers, and advance adds to their Date", async () => {
    vi.useFakeTimers({
      toFake: ["Date", "setTimeout", "setImmediate", "performance", "queueMicrotask"],
      now: 1_000,
    });
    onTestFinished(() => void vi.useRealTimers());
    const cluster = await start();
    const { actions, queries } = cluster.client;
    await Promise.all([
      new Promise((resolve) => cluster.nodes[0].onChange(resolve)),
      actions.set([["a", 100]]),
    ]);
    await cluster.advance(99);
    expect(await queries.runs()).toEqual([]);
    await cluster.advance(1);
    expect(await queries.runs()).toEqual([["a", 1_100]]);
    vi.setSystemTime(WEEK_MS);
    expect(await actions.set([])).toBe(WEEK_MS + 100);
  });

  test("advance rejects a negative duration, and does not wait forever for a majority", async () => {
    const cluster = await start(50);
    await expect(cluster.advance(-1)).rejects.toMatchObject({ code: "invalid-option" });
    for (const position of [0, 1]) cluster.isolate(position);
    await expect(cluster.advance(1)).rejects.toThrow("keep two nodes");
    await cluster.stop();
    await expect(cluster.advance(1)).rejects.toMatchObject({ code: "stopped" });
  });
}
