import { seededRandom } from "@quorate/runtime";
import { describe, expect, it } from "vitest";
import { EventLoop, World } from "../sim/event-loop.ts";
import { SimulatedSockets } from "../sim/simulated-sockets.ts";
import { NODE_PLATFORM } from "../src/tcp/platform.ts";

const BLOCK = Buffer.alloc(65_536);
const event = (emitter, name) => new Promise((resolve) => emitter.once(name, resolve));

async function connected(platform, scenario) {
  const server = platform.createListener(undefined, 1_000, { onSocket: () => {} });
  await new Promise((resolve) => server.listen({ host: "127.0.0.1", port: 0 }, resolve));
  const address = { host: "127.0.0.1", port: server.address().port };
  const near = platform.dial(address, undefined, undefined, () => {});
  const [far] = await Promise.all([event(server, "connection"), event(near, "connect")]);
  for (const socket of [near, far]) socket.on("error", () => {});
  try {
    await scenario(near, far);
  } finally {
    for (const socket of [near, far]) socket.destroy();
    server.close(() => {});
  }
}

async function simulated(readsAfterReset, scenario) {
  const world = new World();
  const loop = new EventLoop(world);
  const link = { bytesPerMs: 1e4, delayMs: 0.01, bufferBytes: 2 ** 20, readsAfterReset };
  const platform = new SimulatedSockets(world, link, seededRandom(1)).platform(loop, 0);
  let outcome: Promise<unknown>;
  loop.setImmediate(() => void (outcome = Promise.allSettled([connected(platform, scenario)])));
  await world.run(60_000, () => false);
  expect(await outcome).toEqual([{ status: "fulfilled" }]);
}

/** Writes until the kernel is full, and returns how much it has certainly accepted. */
function fill(socket) {
  let accepted = -BLOCK.length;
  for (; socket.writableLength === 0 && accepted < 2 ** 28; accepted += BLOCK.length)
    socket.write(BLOCK);
  expect(socket.writableLength).toBeGreaterThan(0);
  return accepted;
}

async function readToClose(socket) {
  const sizes = [];
  await event(
    socket.on("data", (chunk) => sizes.push(chunk.length)),
    "close",
  );
  expect(Math.max(...sizes)).toBeLessThanOrEqual(65_536);
  return sizes.reduce((sum, size) => sum + size, 0);
}

describe.each([
  // The buffers of other kernels behave differently on loopback.
  ...(process.platform === "linux"
    ? [["a real socket", (scenario) => connected(NODE_PLATFORM, scenario)]]
    : []),
  ["a simulated socket", (scenario) => simulated(false, scenario)],
  ["a simulated socket that reads after a reset", (scenario) => simulated(true, scenario)],
])("%s", (_, run) => {
  it("delivers what its kernel has accepted after it is closed", () =>
    run(async (near, far) => {
      const accepted = fill(near);
      await event(near.destroy(), "close");
      expect(await readToClose(far)).toBeGreaterThanOrEqual(accepted);
    }));

  it("loses that data if the other side writes to it", () =>
    run(async (near, far) => {
      const accepted = fill(near);
      await event(near.destroy(), "close");
      far.write("x");
      expect(await readToClose(far)).toBeLessThan(accepted);
    }));

  it("loses that data if it is closed with unread input", () =>
    run(async (near, far) => {
      fill(far);
      await event(near, "readable");
      const accepted = fill(near);
      near.destroy();
      expect(await readToClose(far)).toBeLessThan(accepted);
    }));

  it("sends its FIN after its data, and has it returned", () =>
    run(async (near, far) => {
      const written = fill(near) + BLOCK.length;
      expect(await Promise.all([readToClose(far), readToClose(near.end())])).toEqual([written, 0]);
    }));

  it("receives after its FIN if the other side allows half-open connections", () =>
    run(async (near, far) => {
      far.allowHalfOpen = true;
      near.end();
      await event(far.resume(), "end");
      await new Promise((resolve) => far.write("x", resolve));
      far.end("y");
      expect(await readToClose(near)).toBe(2);
    }));
});
