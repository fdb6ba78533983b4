import { seededRandom } from "@quorate/runtime";
import { VirtualClock } from "@quorate/runtime/testing";
import { createMemoryNetwork } from "@quorate/transport";
import { expect, it } from "vitest";
import { FailureDetector } from "../src/driver/failure-detector.ts";

const TIMING = { intervalMs: 100, suspectAfterMs: 300 };

class Processes {
  clock = new VirtualClock();
  network = createMemoryNetwork({}, { clock: this.clock, random: seededRandom("network") });
  sent = 0;
  arrivalListeners = new Map();

  async start(name, seed = name) {
    const transport = this.network.transport(name);
    await transport.start();
    const counted = {
      nodeId: name,
      onMessage: (protocol, listener) => transport.onMessage(protocol, listener),
      onArriving: (listener) => (this.arrivalListeners.set(name, listener), () => {}),
      send: (...message) => {
        this.sent++;
        return transport.send(...message);
      },
    };
    const parts = { transport: counted, clock: this.clock, random: seededRandom(seed) };
    const detector = new FailureDetector(parts, TIMING);
    return { detector, transport, stop: () => (detector.stop(), transport.stop()) };
  }
}

it("reports silent and restarted processes, and no others", async () => {
  const all = new Processes();
  const [a, b] = [await all.start("a"), await all.start("b")];
  const silences = [];
  a.detector.watch("b", (silentMs) => silences.push(silentMs));
  await all.clock.advance(5_000);
  expect(silences).toEqual([]);

  await b.stop();
  await all.clock.advance(TIMING.suspectAfterMs + TIMING.intervalMs);
  expect(silences.length).toBeGreaterThan(0);

  const again = await all.start("b", "another start");
  await all.clock.advance(TIMING.intervalMs);
  silences.length = 0;
  await all.clock.advance(5_000);
  expect(silences).toEqual([]);
  await Promise.all([a.stop(), again.stop()]);
});

it.each([
  ["one slow frame stands in for heartbeats", Infinity, false],
  ["a series of frames does not", 400, true],
])("%s", async (_, frameMs, expected) => {
  const all = new Processes();
  const a = await all.start("a");
  let isSuspected = false;
  a.detector.watch("b", () => (isSuspected = true));
  for (let ms = 0; ms < 2_000; ms += TIMING.intervalMs) {
    all.arrivalListeners.get("a")("b", ms % frameMs);
    await all.clock.advance(TIMING.intervalMs);
  }
  expect(isSuspected).toBe(expected);
  await a.stop();
});

it("two processes that watch each other each send about one message per interval", async () => {
  const all = new Processes();
  const [a, b] = [await all.start("a"), await all.start("b")];
  a.detector.watch("b", () => {});
  b.detector.watch("a", () => {});
  await all.clock.advance(100 * TIMING.intervalMs);
  expect(all.sent).toBeLessThan(250);
  await Promise.all([a.stop(), b.stop()]);
});

it("works with an earlier version, which sends heartbeats only when probed", async () => {
  const all = new Processes();
  const a = await all.start("a");
  const earlier = all.network.transport("b");
  await earlier.start();
  earlier.onMessage("quorate/alive", (from, { length }) => {
    if (length === 0) earlier.send(from, "quorate/alive", new Uint8Array(8).fill(1));
  });
  const silences = [];
  a.detector.watch("b", (silentMs) => silences.push(silentMs));
  await all.clock.advance(5_000);
  expect(silences).toEqual([]);
  await Promise.all([a.stop(), earlier.stop()]);
});

it("notifies a process after a long pause, because others may have continued without it", async () => {
  const all = new Processes();
  let standstillMs = 0;
  const { clock } = all;
  all.clock = {
    now: () => clock.now() + standstillMs,
    setTimer: (...timer) => clock.setTimer(...timer),
  };
  const [a, b] = [await all.start("a"), await all.start("b")];
  const silences = [];
  a.detector.watch("b", (silentMs) => silences.push(silentMs));
  standstillMs += TIMING.suspectAfterMs - TIMING.intervalMs - 1;
  await clock.advance(5_000);
  expect(silences).toEqual([]);

  standstillMs += TIMING.suspectAfterMs;
  await clock.advance(5_000);
  expect(silences).toEqual([0]);
  await Promise.all([a.stop(), b.stop()]);
});
