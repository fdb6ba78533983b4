import nodeCrypto, { randomFillSync } from "node:crypto";
import { accessSync, readFileSync } from "node:fs";
import { connect } from "node:net";
import { gzip, zstdCompress } from "node:zlib";
import { Backoff } from "@quorate/runtime";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { createSimulation, SimulationError } from "../src/index.ts";

const { setTimeout: original, Date: OriginalDate } = globalThis;

/** Waits until the pump is idle and the guard has been removed. */
async function guardRemoval(): Promise<void> {
  await new Promise(setImmediate);
  await new Promise(setImmediate);
}

/** Returns the error that `act` throws when it runs in a node's timer. */
async function errorInNode(act: () => unknown, guard = true): Promise<unknown> {
  const world = createSimulation({ seed: 1, guard });
  let thrown: unknown;
  const node = world.node("a", ({ clock }) => {
    clock.setTimer(1, () => {
      void Promise.resolve()
        .then(act)
        .catch((error: unknown) => (thrown = error));
    });
  });
  await node.start();
  await world.run(10);
  return thrown;
}

describe("the guard", () => {
  it.each<[string, () => unknown, string]>([
    ["setTimeout", () => setTimeout(() => {}, 1), "Clock"],
    ["setInterval", () => setInterval(() => {}, 1), "Clock"],
    ["setImmediate", () => setImmediate(() => {}), "Clock"],
    ["Date.now", () => Date.now(), "Clock"],
    ["new Date()", () => new Date(), "Clock"],
    ["Date()", () => Date(), "Clock"],
    ...Object.getOwnPropertyNames(Temporal.Now)
      .filter((name) => name !== "timeZoneId")
      .map((name) => [`Temporal.Now.${name}`, () => Temporal.Now[name](), "Clock"]),
    ...Object.keys(nodeCrypto)
      .filter((name) => name.startsWith("random"))
      .map((name) => [`${name} of node:crypto`, () => nodeCrypto[name](), "Random"]),
    ["process.hrtime", () => process.hrtime(), "Clock"],
    ["process.hrtime.bigint", () => process.hrtime.bigint(), "Clock"],
    ["an imported randomFillSync", () => randomFillSync(new Uint8Array(1)), "Random"],
    ["performance.now", () => performance.now(), "Clock"],
    ["AbortSignal.timeout", () => AbortSignal.timeout(1), "Clock"],
    ["Math.random", () => Math.random(), "Random"],
    [
      "a Backoff without a Random",
      () => new Backoff({ minBackoffMs: 1, maxBackoffMs: 2 }).next(),
      "Random",
    ],
    ["crypto.randomUUID", () => crypto.randomUUID(), "Random"],
    ["fetch", () => fetch("data:,"), "Transport"],
    ["net.connect", () => connect(`${import.meta.filename}.sock`), "Transport"],
    ["new WebSocket()", () => new WebSocket("data:,"), "Transport"],
    ["fs.readFileSync", () => readFileSync("/dev/null"), "FileSystem"],
  ])("rejects %s in simulated code and names the replacement", async (_, act, replacement) => {
    const thrown = await errorInNode(act);
    expect(thrown).toBeInstanceOf(SimulationError);
    expect(thrown).toMatchObject({
      code: "real-world",
      message: expect.stringContaining(replacement),
    });
  });

  it("allows deterministic calls such as new Date(0) and queueMicrotask", async () => {
    const thrown = await errorInNode(() => queueMicrotask(() => new Date(0)));
    expect(thrown).toBeUndefined();
  });

  it("allows Temporal values that do not read the clock", async () => {
    const later = () => Temporal.Instant.fromEpochMilliseconds(0).add({ hours: 1 });
    expect(await errorInNode(later)).toBeUndefined();
  });

  it("leaves WebSocket a constructor outside simulated code", async () => {
    await errorInNode(() => {});
    expect(() => new WebSocket("data:,")).toThrow(expect.objectContaining({ name: "SyntaxError" }));
    expect(WebSocket.OPEN).toBe(1);
  });

  it("allows a Backoff that has no jitter and no Random", async () => {
    const backoff = new Backoff({ minBackoffMs: 1, maxBackoffMs: 2, jitter: 0 });
    expect(await errorInNode(() => backoff.next())).toBeUndefined();
  });

  it("allows systemRandom, thread-pool work and other file functions, and warns once about each", async () => {
    // Other test files share this process and may have caused the warnings, so load a new copy.
    await guardRemoval();
    vi.resetModules();
    const { systemRandom } = await import("@quorate/runtime");
    const simulation = await import("../src/index.ts");
    const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
    onTestFinished(() => warn.mockRestore());
    const node = simulation.createSimulation({ seed: 1 }).node("a", () => {
      systemRandom.next();
      systemRandom.next();
      gzip("a", () => {});
      zstdCompress("a", () => {});
      void crypto.subtle.digest("SHA-256", new Uint8Array(1));
      accessSync(import.meta.dirname);
    });
    await node.start();
    await guardRemoval();
    const labels = warn.mock.calls.map(([message]) => String(message).split(" ")[0]);
    expect(labels).toEqual([
      "systemRandom.next()",
      "zlib.gzip()",
      "zlib.zstdCompress()",
      "crypto.subtle.digest()",
      "fs.accessSync()",
    ]);
  });

  it.each([
    ["synchronous", () => Uint8Array.of(Date.now())],
    ["async", async () => Uint8Array.of(Date.now())],
  ])("fails the run from a request handler that is %s", async (_, handler) => {
    const world = createSimulation({ seed: 1 });
    await world
      .node("server", async ({ transport }) => {
        transport.onRequest("time", handler);
        await transport.start();
      })
      .start();
    const client = world.node("client", async ({ transport }) => {
      await transport.start();
      await world.sleep(100); // until the nodes are connected
      await transport.request("server", "time", new Uint8Array()).catch(() => {});
    });
    await expect(client.start()).rejects.toMatchObject({ code: "real-world" });
  });

  it("does not affect the test itself before, between or after runs", async () => {
    const world = createSimulation({ seed: 1 });
    await world.run(10);
    expect(Date.now()).toBeGreaterThan(0);
    await world.run(10);
    expect(Math.random()).toBeLessThan(1);
    await guardRemoval();
    expect(globalThis.setTimeout).toBe(original);
  });

  it.each([
    ["before its first await", () => Math.random()],
    ["after an await that takes no simulated time", () => Promise.resolve().then(() => Date.now())],
  ])("applies to a starting program %s", async (_, program) => {
    const node = createSimulation({ seed: 1 }).node("a", program);
    await expect(node.start()).rejects.toMatchObject({ code: "real-world" });
  });

  it("applies to an instance's stop()", async () => {
    const node = createSimulation({ seed: 1 }).node("a", () => ({ stop: () => Date.now() }));
    await node.start();
    await expect(node.stop()).rejects.toMatchObject({ code: "real-world" });
  });

  it("does not apply to the test while it starts a node", async () => {
    const node = createSimulation({ seed: 1 }).node("a", () => {});
    const starting = node.start();
    expect(Date.now()).toBeGreaterThan(0);
    await starting;
    expect(Date.now()).toBeGreaterThan(0);
  });

  it("restores the globals after a failed run", async () => {
    const world = createSimulation({ seed: 1 });
    await expect(world.runUntil(() => Math.random() > 1)).rejects.toThrow("Math.random");
    await guardRemoval();
    expect(globalThis.setTimeout).toBe(original);
    expect(globalThis.Date).toBe(OriginalDate);
  });

  it("does not reinstall fake timers that were removed after a run", async () => {
    await guardRemoval();
    vi.useFakeTimers({ toFake: ["setTimeout", "Date"] });
    await createSimulation({ seed: 1 }).run(10);
    vi.useRealTimers();
    await guardRemoval();
    expect(globalThis.setTimeout).toBe(original);
    expect(globalThis.Date).toBe(OriginalDate);
  });

  it("can be disabled", async () => {
    expect(await errorInNode(() => Math.random(), false)).toBeUndefined();
  });
});
