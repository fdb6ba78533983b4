import { setLogger } from "@quorate/runtime";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { virtualQueue } from "./worker-fixtures.ts";

describe.each([
  ["a client", "a subscriber", false],
  ["a node", "a subscriber", false],
  ["a client", "a subscriber whose signal has aborted", true],
  ["a node", "a subscriber whose signal has aborted", true],
])("stop() of %s with %s", (kind, _, isLeaving) => {
  /** The subscriber holds the first two of four messages. */
  async function holdingBatch(options = {}) {
    const world = await virtualQueue();
    const { clock, run } = world;
    await world.publish([1, 2, 3, 4]);
    const app = await world.connect();
    const queue = kind === "a node" ? world.queue : app.client;
    const leaving = new AbortController();
    const settings = { ...app.defaults, maxMessages: 2, signal: leaving.signal, ...options };
    const batches = queue.topic("t").subscribe(settings);
    const { value: batch } = await run(batches.next());
    if (isLeaving) leaving.abort();
    await clock.advance(10);
    expect(batch.signal.aborted).toBe(isLeaving);
    /** Resolves with the virtual time that the stop took. */
    const stop = async () => {
      const startMs = clock.now();
      await queue.stop();
      return clock.now() - startMs;
    };
    return { ...world, warnings: app.warnings, batches, batch, stop };
  }

  it("lets the loop commit its batch, and delivers no other", async () => {
    const { clock, run, batches, batch, stop, warnings } = await holdingBatch();
    const stopped = stop();
    await clock.advance(1_000);
    expect(await run(batch.commit())).toEqual({ kind: "committed" });
    expect(await run(stopped)).toBeLessThan(2_000);
    expect([await run(batches.next()), warnings]).toEqual([{ done: true }, []]);
  });

  it("keeps the partition beyond sessionTimeoutMs if drainTimeoutMs allows it", async () => {
    const { clock, run, batch, stop, warnings } = await holdingBatch({ drainTimeoutMs: 20_000 });
    const stopped = stop();
    await clock.advance(15_000);
    expect(await run(batch.commit())).toEqual({ kind: "committed" });
    await run(stopped);
    expect(warnings).toEqual([]);
  });

  it("does not wait for a batch that is already committed", async () => {
    const { run, batch, stop, warnings } = await holdingBatch();
    await run(batch.commit());
    expect(await run(stop())).toBeLessThan(1_000);
    expect(warnings).toEqual([]);
  });

  it.each(["next", "return"])(
    "stops waiting when the loop calls %s without a commit",
    async (call) => {
      const { clock, run, batches, stop, warnings } = await holdingBatch();
      const stopped = stop();
      await clock.advance(100);
      expect(await run(batches[call]())).toEqual({ done: true });
      expect(await run(stopped)).toBeLessThan(1_000);
      expect(warnings).toEqual([]);
    },
  );

  it("releases an uncommitted batch after drainTimeoutMs, and warns once", async () => {
    const { run, batch, stop, warnings } = await holdingBatch();
    const [tookMs] = await run(Promise.all([stop(), stop()]));
    expect(Math.floor(tookMs / 1_000)).toBe(2);
    expect(warnings).toEqual([expect.stringMatching(/offsets 0 to 1.*drainTimeoutMs \(2000\)/)]);
    expect(await run(batch.commit())).toEqual({ kind: "rejected" });
  });

  it.each([
    ["prints", "closed"],
    ["logs", "QUORATE_QUEUE_UNCOMMITTED"],
  ])("%s that warning with the code %s", async (how, code) => {
    const { run, stop } = await holdingBatch({ onWarning: undefined });
    const report = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
    if (how === "logs") setLogger({ warn: report, error: report });
    onTestFinished(() => (report.mockRestore(), setLogger(undefined)));
    await run(stop());
    expect(report.mock.calls).toMatchObject([{ 0: { code } }]);
  });

  it("neither waits nor warns with drainTimeoutMs: 0", async () => {
    const { run, stop, warnings } = await holdingBatch({ drainTimeoutMs: 0 });
    expect(await run(stop())).toBeLessThan(1_000);
    expect(warnings).toEqual([]);
  });
});

it("a stopping client waits for the retry of a commit whose outcome is unknown", async () => {
  const { connect, publish, run, lag, clock } = await virtualQueue();
  await publish([1]);
  const app = await connect();
  const batches = app.client.topic("t").subscribe({ group: "g", drainTimeoutMs: 5_000 });
  const { value: batch } = await run(batches.next());
  const stopped = app.client.stop();
  app.isCutOff = true;
  expect(await run(batch.commit())).toEqual({ kind: "unknown" });
  app.isCutOff = false;
  await clock.advance(2_000);
  expect(await run(batch.commit())).toEqual({ kind: "committed" });
  await run(stopped);
  expect(await lag()).toBe(0);
});
