import { pause } from "@quorate/runtime";
import { VirtualClock } from "@quorate/runtime/testing";
import type { Transport } from "@quorate/transport";
import { describe, expect, it } from "vitest";
import { RequestDeadlines } from "../src/request-deadlines.ts";

const MIB = 2 ** 20;
const TIMEOUT_MS = 10_000;

/** A process whose links each carry one packet in `packetMs`. Every request has a new client. */
function processWith(
  packetMs: number,
  latencyMs: number,
  diskMs = 0,
  isRead = false,
  hasOwnConnection = false,
) {
  const clock = new VirtualClock();
  const transport = {} as Transport;
  const link = { packetMs, freeAtMs: 0, longestQueueMs: 0, lastQueueMs: 0 };
  const carry = (ms: number) => {
    link.freeAtMs = Math.max(link.freeAtMs, clock.now()) + ms;
    if (ms > 0) link.lastQueueMs = link.freeAtMs - clock.now();
    link.longestQueueMs = Math.max(link.longestQueueMs, link.freeAtMs - clock.now());
    return pause(clock, link.freeAtMs - clock.now() + latencyMs);
  };
  const probe = () => carry(0).then(() => true);
  const request = (node: string, bytes: number, send: (signal: AbortSignal) => Promise<unknown>) =>
    RequestDeadlines.of(transport, clock)
      .run(
        node,
        bytes > 0 ? { bytes, isRead, hasOwnConnection, probe } : undefined,
        TIMEOUT_MS,
        undefined,
        send,
      )
      .then(() => clock.now());
  const packet = async () => {
    if (isRead) await pause(clock, diskMs);
    await carry(link.packetMs);
    if (!isRead) await pause(clock, diskMs);
  };
  /** Resolves to the time that the packets took. */
  const burst = async (count: number): Promise<number> => {
    const startMs = clock.now();
    const ends = Promise.all(Array.from({ length: count }, () => request("a", MIB, packet)));
    await clock.advance(count * (link.packetMs + latencyMs + diskMs + 50));
    return Math.max(...(await ends)) - startMs;
  };
  return { clock, link, request, burst };
}

describe.each([
  ["writes", false],
  ["reads", true],
])("%s", (_, isRead) => {
  it.each([
    [1, 1_100, 0],
    [1, 1, 600],
    [1, 1, 3_000],
    [100, 1_100, 600],
    [1_000, 20, 600],
    [1_000, 20, 3_000],
  ])(
    "at %i ms per packet, %i ms of latency and %i ms at the disk neither crawl nor flood the link",
    async (packetMs, latencyMs, diskMs) => {
      const { link, burst } = processWith(packetMs, latencyMs, diskMs, isRead);
      const roundsMs = 5 * (latencyMs + (isRead ? diskMs : 50));
      // A slow link carries one read at a time, and is idle for up to a second while the disk works.
      const eachMs = packetMs * (isRead && packetMs >= 1_000 ? 2 : 1.25);
      expect(await burst(64)).toBeLessThanOrEqual(64 * eachMs + diskMs + roundsMs);
      expect(link.longestQueueMs).toBeLessThanOrEqual(2_500);
    },
  );

  it.each([
    [600, 0],
    [1, 500],
  ])(
    "on their own connection take one round at %i ms of latency and %i ms at the disk",
    async (latencyMs, diskMs) => {
      const { burst } = processWith(1, latencyMs, diskMs, isRead, true);
      expect(await burst(24)).toBe(24 + latencyMs + diskMs);
    },
  );

  it("on their own connection start with 32 packets, and narrow if the link is slow", async () => {
    const { link, burst } = processWith(1_000, 20, 0, isRead, true);
    expect(await burst(200)).toBeLessThanOrEqual(1.05 * 200_000);
    expect(link.longestQueueMs).toBe(32_000);
    expect(link.lastQueueMs).toBeLessThanOrEqual(2_500);
  });
});

it("a hung read holds up no small read, and a full packet for about a second", async () => {
  const { clock, request } = processWith(1, 1, 0, true);
  const startMs = clock.now();
  void request("a", MIB, () => new Promise(() => {}));
  expect(await request("a", 20_000, async () => {})).toBe(startMs);
  const full = request("a", MIB, async () => {});
  await clock.advance(TIMEOUT_MS);
  expect((await full) - startMs).toBeLessThanOrEqual(1_100);
});

it.each([
  [1, 1],
  [10, 100],
  [100, 20],
  [1_000, 20],
])("a link of %i ms per packet and %i ms of latency is kept busy", async (packetMs, latencyMs) => {
  const { link, burst } = processWith(packetMs, latencyMs);
  expect(await burst(200)).toBeLessThanOrEqual(1.05 * 200 * packetMs + 6 * latencyMs);
  expect(link.longestQueueMs).toBeLessThanOrEqual(1_000 + packetMs);
});

it("a link that has become slow since the last burst is not flooded", async () => {
  const { link, burst } = processWith(1, 1);
  await burst(200);
  link.packetMs = 1_000;
  await burst(20);
  expect(link.longestQueueMs).toBeLessThanOrEqual(2_000);
});

it("a frozen node delays no other request, and all its packets expire together", async () => {
  const { clock, request } = processWith(1, 1);
  const startMs = clock.now();
  const hang = (signal: AbortSignal) =>
    pause(clock, 1e9, [signal]).then(() => signal.throwIfAborted());
  const packets = Array.from({ length: 20 }, () =>
    request("a", MIB, hang).catch(() => clock.now()),
  );
  expect(await request("b", MIB, async () => {})).toBe(startMs);
  expect(await request("a", 0, async () => {})).toBe(startMs);
  await clock.advance(TIMEOUT_MS);
  expect(new Set(await Promise.all(packets))).toEqual(new Set([startMs + TIMEOUT_MS]));
});
