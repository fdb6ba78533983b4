import { VirtualClock } from "@quorate/runtime/testing";
import { expect, it } from "vitest";
import { PageStates } from "../src/gateway/administration/page-state.ts";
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
  const status = async () => ({
    term: 1,
    shards: [],
    services: [],
    nodes: ids.map((id) => ({ id, state: "up", pid: 1, restarts: 0 }) as const),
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
    alerts: () => [],
    outages: () => outages.outages,
    traffic: { after: () => [] },
    processes: () => ids.map((id) => ({ id, isUp: true, downReason: undefined })),
  };
  return { clock, events, outages, states: new PageStates(sources) };
}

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
