import { describe, expect, it } from "vitest";
import { createSimulation, type NodeEnvironment, type Simulation } from "../src/index.ts";

/** Sends messages to the other nodes forever, at random intervals. */
async function gossip({ name, clock, random, transport, fileSystem }: NodeEnvironment) {
  let receivedBytes = 0;
  await transport.start();
  await fileSystem.makeDirectory("/data");
  const file = await fileSystem.open(`/data/${random.next()}`, { create: "new" });
  transport.onMessage("gossip", (_, message) => {
    receivedBytes += message.length;
    void file.writeDurably(message, receivedBytes);
  });
  const others = ["a", "b", "c"].filter((other) => other !== name);
  const again = (): void => {
    for (const to of others) transport.send(to, "gossip", new Uint8Array(1 + 9 * random.next()));
    clock.setTimer(10 * random.next(), again);
  };
  again();
  return { receivedBytes: () => receivedBytes };
}

async function runGossip(seed: number): Promise<Simulation> {
  const world = createSimulation({
    seed,
    network: { lossProbability: 0.1, duplicationProbability: 0.1, reorderProbability: 0.1 },
    clocks: { skewPpm: 200, wallOffsetMs: 1_000 },
  });
  const nodes = ["a", "b", "c"].map((name) => world.node(name, gossip));
  await Promise.all(nodes.map((node) => node.start()));
  await world.run(500);
  nodes[0]!.crash();
  await world.run(200);
  await nodes[0]!.start();
  nodes[1]!.pause();
  await world.run(100);
  nodes[1]!.resume();
  await world.run(500);
  return world;
}

describe("a simulation", () => {
  it("produces the same trace for the same seed, regardless of earlier runs", async () => {
    const first = await runGossip(1);
    const other = await runGossip(2);
    const again = await runGossip(1);
    expect(first.trace.length).toBeGreaterThan(1_000);
    expect(again.trace.hash).toBe(first.trace.hash);
    expect(again.events).toBe(first.events);
    expect(other.trace.hash).not.toBe(first.trace.hash);
  });

  it("produces the same trace when two simulations run concurrently", async () => {
    const [one, two] = await Promise.all([runGossip(3), runGossip(3)]);
    expect(one.trace.hash).toBe(two.trace.hash);
  });

  it("runs events in time order, and in scheduling order at equal times", async () => {
    const world = createSimulation({ seed: 1 });
    const order: string[] = [];
    for (const [name, ms] of [
      ["c", 7],
      ["a", 5],
      ["b", 5],
      ["d", 7.5],
    ] as const) {
      world.clock.setTimer(ms, () => order.push(name));
    }
    const cancelled = world.clock.setTimer(6, () => order.push("cancelled"));
    cancelled.cancel();
    await world.run(100);
    expect(order).toEqual(["a", "b", "c", "d"]);
    expect(world.clock.now()).toBe(100);
  });

  it("drains all promise callbacks of an event before the next event", async () => {
    const world = createSimulation({ seed: 1 });
    let settledAtMs = Number.NaN;
    world.clock.setTimer(5, () => {
      void (async () => {
        for (let at = 0; at < 5_000; at++) await Promise.resolve();
        settledAtMs = world.clock.now();
      })();
    });
    world.clock.setTimer(5.001, () => {});
    await world.run(10);
    expect(settledAtMs).toBe(5);
  });

  it("rejects with not-reached and the seed when a condition stays false", async () => {
    const world = createSimulation({ seed: "lost" });
    const waiting = world.runUntil(() => false, { withinMs: 50 });
    await expect(waiting).rejects.toMatchObject({
      code: "not-reached",
      message: expect.stringContaining("seed lost"),
    });
    expect(world.clock.now()).toBe(50);
  });

  it("rejects current and later waits with the error that a timer throws", async () => {
    const world = createSimulation({ seed: 1 });
    world.clock.setTimer(1, () => {
      throw new Error("a bug");
    });
    await expect(world.run(10)).rejects.toThrow("a bug");
    await expect(world.run(10)).rejects.toThrow("a bug");
  });

  it.each([undefined, null])("fails when a timer throws %s", async (thrown) => {
    const world = createSimulation({ seed: 1 });
    world.clock.setTimer(1, () => {
      throw thrown;
    });
    await expect(world.run(10)).rejects.toMatchObject({ code: "program-threw" });
  });

  it("rejects runUntil with the error that its condition throws", async () => {
    const world = createSimulation({ seed: 1 });
    const waiting = world.runUntil(() => {
      throw "a string";
    });
    await expect(waiting).rejects.toBe("a string");
  });

  it("ends a wait without a time limit when no event is left", async () => {
    const world = createSimulation({ seed: 1 });
    void world.sleep(70);
    void world.sleep(Infinity);
    await world.run(Infinity);
    expect(world.clock.now()).toBe(70);
    const waiting = world.runUntil(() => false, { withinMs: Infinity });
    await expect(waiting).rejects.toMatchObject({ code: "not-reached" });
  });

  it("runs maxEventsPerInstant events at one time, and fails with stalled on one more", async () => {
    const world = createSimulation({ seed: 1, maxEventsPerInstant: 100 });
    for (let event = 0; event < 200; event++) void world.sleep(1 + (event % 2));
    await world.run(10);
    for (let event = 0; event < 101; event++) void world.sleep(1);
    await expect(world.run(10)).rejects.toMatchObject({ code: "stalled" });
  });

  it("rejects pending waits with disposed when it is stopped", async () => {
    const world = createSimulation({ seed: 1 });
    const waiting = expect(world.run(10)).rejects.toMatchObject({ code: "disposed" });
    await world.stop();
    await waiting;
  });

  it("includes the content of messages and writes in the trace hash", async () => {
    async function hashOf(message: number, written: number): Promise<string> {
      const world = createSimulation({ seed: 1 });
      await world
        .node("a", async ({ transport, fileSystem }) => {
          await transport.start();
          transport.send("a", "m", Uint8Array.of(message));
          const file = await fileSystem.open("/file", { create: "new" });
          await file.write(Uint8Array.of(written), 0);
        })
        .start();
      return world.trace.hash;
    }
    const hashes = [await hashOf(1, 1), await hashOf(2, 1), await hashOf(1, 2)];
    expect(new Set(hashes).size).toBe(3);
  });
});

describe("a node", () => {
  it("receives no timers, messages or I/O results after a crash", async () => {
    const world = createSimulation({ seed: 1 });
    const after: string[] = [];
    const node = world.node("a", async ({ clock, transport, fileSystem }) => {
      await transport.start();
      const log = (what: string) => () => void after.push(what);
      return () => {
        clock.setTimer(5, log("timer"));
        transport.request("b", "r", new Uint8Array(1)).then(log("response"), log("no response"));
        fileSystem.makeDirectory("/x").then(log("directory"), log("no directory"));
        return { clock, transport, fileSystem, log };
      };
    });
    const other = world.node("b", async ({ transport }) => {
      transport.onRequest("r", (_, message) => message);
      transport.onMessage("m", () => void after.push("message"));
      await transport.start();
    });
    await Promise.all([node.start(), other.start()]);
    await world.run(100);
    const act = node.instance!();
    node.crash();
    // Code of the dead process that is still running has no effect either.
    expect(act.transport.send("b", "m", new Uint8Array(1))).toBe(false);
    act.clock.setTimer(1, act.log("timer set after the crash"));
    act.fileSystem.list("/").then(act.log("list"), act.log("no list"));
    act.transport.request("b", "r", new Uint8Array(1)).then(act.log("a"), act.log("b"));
    await world.run(60_000);
    expect(after).toEqual([]);
    expect(node.state).toBe("down");
    expect(node.instance).toBeUndefined();
  });

  it("retains durable data across restarts", async () => {
    const world = createSimulation({ seed: 1, disk: { atPowerLoss: "vanish" } });
    const node = world.node("a", async ({ fileSystem }) => {
      const boots = await fileSystem.open("/boots").catch(async () => {
        const created = await fileSystem.open("/boots", { create: "new" });
        await fileSystem.syncDirectory("");
        return created;
      });
      const count = (await boots.size()) + 1;
      await boots.writeDurably(Uint8Array.of(count), count - 1);
      await boots.write(Uint8Array.of(99), 50);
      return count;
    });
    expect(await node.start()).toBe(1);
    expect(await node.restart()).toBe(2);
    expect(await node.restart()).toBe(3);
  });

  it("is down after a failed start, and rejects start() if it crashes during startup", async () => {
    const world = createSimulation({ seed: 1 });
    const failing = world.node("a", () => Promise.reject(new Error("no configuration")));
    await expect(failing.start()).rejects.toThrow("no configuration");
    expect(failing.state).toBe("down");
    const slow = world.node(
      "b",
      ({ clock }) =>
        new Promise<void>((resolve) => {
          clock.setTimer(1_000, resolve);
        }),
    );
    const starting = slow.start();
    world.clock.setTimer(500, () => slow.crash());
    await expect(starting).rejects.toMatchObject({ code: "crashed" });
    await expect(slow.start()).resolves.toBeUndefined();
    await expect(slow.start()).rejects.toMatchObject({ code: "wrong-state" });
  });

  it("runs the timers that became due during a pause when it resumes", async () => {
    const world = createSimulation({ seed: 1 });
    const fired: number[] = [];
    const node = world.node("a", ({ clock }) => {
      for (const ms of [10, 20, 500]) clock.setTimer(ms, () => fired.push(world.clock.now()));
    });
    await node.start();
    node.pause();
    await world.run(100);
    expect(fired).toEqual([]);
    expect(node.state).toBe("paused");
    node.resume();
    await world.run(500);
    expect(fired).toEqual([100, 100, 500]);
  });

  it("has its own clock with bounded drift, and a wall clock that can jump", async () => {
    const world = createSimulation({ seed: 5, clocks: { skewPpm: 10_000 } });
    const node = world.node("a", ({ clock }) => clock);
    const clock = await node.start();
    const startMs = clock.now();
    const startWallMs = clock.wallTime();
    await world.run(100_000);
    const passedMs = clock.now() - startMs;
    expect(passedMs).not.toBe(100_000);
    expect(Math.abs(passedMs - 100_000)).toBeLessThanOrEqual(1_000);
    node.jumpWallClock(-3_600_000);
    expect(clock.wallTime() - startWallMs).toBeLessThan(0);
    expect(clock.now() - startMs).toBe(passedMs);
    node.setClockRate(2);
    let hasFired = false;
    clock.setTimer(1_000, () => (hasFired = true));
    await world.run(499);
    expect(hasFired).toBe(false);
    await world.run(2);
    expect(hasFired).toBe(true);
  });

  it("accepts a timer in the far future, whatever the clock's rate", async () => {
    for (let seed = 1; seed <= 20; seed++) {
      const world = createSimulation({ seed, clocks: { skewPpm: 10_000 } });
      const clock = await world.node("a", (environment) => environment.clock).start();
      let hasFired = false;
      clock.setTimer(Number.MAX_SAFE_INTEGER, () => (hasFired = true));
      await world.run(1_000);
      expect(hasFired).toBe(false);
    }
  });

  it("calls stop() on its instance and then goes down", async () => {
    const world = createSimulation({ seed: 1 });
    let stopped = false;
    const node = world.node("a", () => ({ stop: async () => void (stopped = true) }));
    await node.start();
    await node.stop();
    expect(stopped).toBe(true);
    expect(node.state).toBe("down");
  });

  it("goes down even if its instance's stop() throws synchronously", async () => {
    const node = createSimulation({ seed: 1 }).node("a", () => ({
      stop() {
        throw new Error("a bug");
      },
    }));
    await node.start();
    await expect(node.stop()).rejects.toThrow("a bug");
    expect(node.state).toBe("down");
  });

  it("rejects a pending start() when it is stopped", async () => {
    const node = createSimulation({ seed: 1 }).node("a", () => new Promise(() => {}));
    const starting = expect(node.start()).rejects.toMatchObject({ code: "crashed" });
    await node[Symbol.asyncDispose]();
    await starting;
  });

  it("is named in the error when its startup hangs", async () => {
    const node = createSimulation({ seed: 1 }).node("a", () => new Promise(() => {}));
    await expect(node.start()).rejects.toThrow("start() of node a did not settle within 60000 ms");
  });
});
