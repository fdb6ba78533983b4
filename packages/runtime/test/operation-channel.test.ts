import { AsyncLocalStorage } from "node:async_hooks";
import { tracingChannel } from "node:diagnostics_channel";
import { expect, it, onTestFinished } from "vitest";
import { OperationChannel } from "../src/tracing/operation-channel.ts";

const CHECKPOINTS = new OperationChannel("stream:checkpoint");

function eventsOn(name) {
  const events = [];
  const names = ["start", "end", "error", "asyncStart", "asyncEnd"];
  const subscriber = Object.fromEntries(names.map((event) => [event, () => events.push(event)]));
  const channel = tracingChannel(name);
  channel.subscribe(subscriber);
  onTestFinished(() => channel.unsubscribe(subscriber));
  return { channel, events };
}

it.each([
  ["resolves", () => Promise.resolve(1)],
  ["rejects", () => Promise.reject(new Error("failed"))],
])("an operation that %s has the events and the outcome of tracePromise", async (_name, work) => {
  const ours = eventsOn("quorate:stream:checkpoint");
  const nodes = eventsOn("reference");
  const [outcome, expected] = await Promise.allSettled([
    CHECKPOINTS.trace({ id: 1 }, work),
    nodes.channel.tracePromise(work, {}),
  ]);
  expect(outcome).toEqual(expected);
  expect(ours.events).toEqual(nodes.events);
});

it("an operation that throws at once still throws at once, and ends exactly once", () => {
  const { events } = eventsOn("quorate:stream:checkpoint");
  const work = () => {
    throw new Error("failed");
  };
  expect(() => CHECKPOINTS.trace({ id: 1 }, work)).toThrow("failed");
  expect(events.filter((event) => event === "asyncEnd")).toHaveLength(1);
});

it("the work sees a store that is bound to the start channel", async () => {
  const storage = new AsyncLocalStorage();
  const { start } = tracingChannel("quorate:stream:checkpoint");
  start.bindStore(storage, ({ details }) => details.id);
  onTestFinished(() => start.unbindStore(storage));
  expect(await CHECKPOINTS.trace({ id: 7 }, async () => storage.getStore())).toBe(7);
});

it("without subscribers, the caller gets the work's own promise", () => {
  const promise = Promise.resolve();
  expect(CHECKPOINTS.trace({ id: 1 }, () => promise)).toBe(promise);
});
