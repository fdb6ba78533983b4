import { VirtualClock } from "@quorate/runtime/testing";
import { expect, it } from "vitest";
import { EventLog } from "../src/gateway/event-log.ts";

it("an event log retains the last 500 events and notifies listeners of each", async () => {
  const clock = new VirtualClock();
  const log = new EventLog(clock);
  const told: number[] = [];
  const stop = log.onEvent(({ id }) => told.push(id));
  await clock.advance(1_000);
  for (let at = 1; at <= 501; at++) log.add("info", `event ${at}`);
  stop();
  log.add("error", "x".repeat(10_000));
  expect(log.after()).toHaveLength(500);
  expect(log.after()[0]).toEqual({
    id: 3,
    time: "1970-01-01T00:00:01.000Z",
    level: "info",
    text: "event 3",
  });
  expect(log.after(501)).toMatchObject([{ id: 502, text: `${"x".repeat(500)}…` }]);
  expect(told).toHaveLength(501);
});
