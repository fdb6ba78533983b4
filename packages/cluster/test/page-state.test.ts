import { VirtualClock } from "@quorate/runtime/testing";
import { expect, it } from "vitest";
import { PageStates } from "../src/gateway/administration/page-state.ts";
import type { Alert } from "../src/gateway/core/alert-rules.ts";
import { EventLog } from "../src/gateway/event-log.ts";
import { OutageLog } from "../src/gateway/outage-log.ts";

const SEEN = { event: 0, second: 0 };

/** Creates the state of a cluster whose stores respond after `storeMs`. */
function states(ids: string[], storeMs = 0) {
  const clock = new VirtualClock();
  const events = new EventLog(clock);
  const outages = new OutageLog(events, clock);
  const slowly = (): Promise<never[]> =>
    new Promise((resolve) => void clock.setTimer(storeMs, () => resolve([])));
  const now = { down: [] as string[], alerts: [] as Alert[], startedMs: 0 as number | undefined };
  const status = async () => ({
    term: 1,
    shards: [],
    services: [],
    nodes: ids.map(
      (id) => ({ id, state: now.down.includes(id) ? "down" : "up", pid: 1, restarts: 0 }) as const,
    ),
  });
  const sources = {
    status,
    locks: slowly,
    own: async () => ({}),
    events,
    clock,
    config: { current: undefined },
    writes: "orders",
    notice: () => undefined,
    alerts: () => now.alerts,
    startedMs: () => now.startedMs,
    outages: () => outages.outages,
    traffic: { after: () => [] },
    processes: () => ids.map((id) => ({ id, isUp: true, downReason: undefined })),
  };
  const own = new PageStates(sources);
  const current = async () => (await Promise.all([own.current(SEEN), clock.advance(10)]))[0];
  return { clock, events, outages, now, current, states: own };
}

it("shows a start as such, however long it takes, and for 15 s after the gateway's", async () => {
  const { clock, now, current } = states(["n1", "n2", "n3"]);
  Object.assign(now, { down: ["n1", "n2", "n3"], startedMs: undefined });
  await clock.advance(60_000);
  expect(await current()).toMatchObject({
    health: { level: "warning", headline: "Starting", explanation: "Waiting for n1, n2 and n3." },
    nodes: [{ state: "starting" }, { state: "starting" }, { state: "starting" }],
  });
  Object.assign(now, { down: ["n3"], startedMs: clock.now() });
  expect((await current()).health.explanation).toBe("Waiting for n3.");
  await clock.advance(15_000);
  expect((await current()).health.headline).toBe("n3 is down: orders continue");
});

it.each(["a crash", "a healthy moment"])("ends the start at %s", async (end) => {
  const { outages, now, current } = states(["n1", "n2", "n3"]);
  if (end === "a crash") outages.failed("n1", "was killed");
  else await current();
  now.down = ["n1"];
  expect((await current()).health.headline).toBe("n1 is down: orders continue");
});

it("shows the alert that a process is down only while it is", async () => {
  const { now, current } = states(["n1", "n2", "n3"]);
  const alerts = [{ rule: "down", subject: "n2", text: "n2 is down", since: "" }];
  Object.assign(now, { down: ["n2"], alerts });
  expect((await current()).alerts).toEqual(alerts);
  now.down = [];
  expect(await current()).toMatchObject({ health: { headline: "All is well" }, alerts: [] });
});

it("shows an outage's events until two minutes after it ends", async () => {
  const { clock, outages, states: own } = states(["n1", "n2", "n3"]);
  const look = async () => {
    const looking = own.current(SEEN);
    await clock.advance(10);
    const { health, story } = await looking;
    return [health.headline, ...story.map(({ text }) => text)];
  };
  expect(await look()).toEqual(["All is well"]);
  outages.failed("n1", "was killed");
  expect(await look()).toEqual(["n1 is down: orders continue", "n1 was killed"]);
  await clock.advance(1_980);
  outages.returned("n1");
  expect(await look()).toEqual(["All is well again", "n1 was killed", "n1 is back after 2.0 s"]);
  await clock.advance(120_000);
  expect(await look()).toEqual(["All is well"]);
});

it("does not report a removed node as down", async () => {
  const ids = ["n1", "n2", "n3", "n4"];
  const { clock, outages, states: own } = states(ids);
  outages.failed("n4", "ended");
  ids.pop();
  const looking = own.current(SEEN);
  await clock.advance(10);
  expect(await looking).toMatchObject({ health: { headline: "All is well" }, story: [] });
});

it("does not wait for a store without a leader, and resends all events after a restart", async () => {
  const { clock, events, states: own } = states(["n1"], 60_000);
  events.add("info", "n1 leads shard-1");
  const looking = own.current({ event: 57, second: 0 });
  await clock.advance(600);
  const state = await looking;
  expect(state.locks).toBeUndefined();
  expect(state.events).toMatchObject([{ id: 1 }]);
});
