import { expect, it } from "vitest";
import { SnapshotSender } from "../src/driver/snapshot/snapshot-sender.ts";

/** Sends a snapshot in term 5, and returns the terms of the offers and the reported results. */
async function send(termAfterOpening) {
  const server = { term: 5 };
  const offers = [];
  const arrivals = [];
  const core = { server, snapshotSent: (_to, _index, arrived) => arrivals.push(arrived) };
  const open = async () => {
    server.term = termAfterOpening;
    return { position: { index: 9, term: 5 }, close: async () => {} };
  };
  await new SnapshotSender({
    transfer: { send: async (_to, term) => offers.push(term) },
    store: { open },
    machine: { machine: {} },
    applier: { last: { index: 9, term: 5 } },
    engine: { core, input: (give) => give(core) },
    clock: {
      setTimer: (_ms, callback) => (queueMicrotask(callback), { cancel() {} }),
      now: () => 0,
    },
    heartbeatMs: 100,
    sent: () => {},
  }).send("follower");
  return { offers, arrivals };
}

it("a leader that is deposed while it opens a snapshot offers none in its successor's term", async () => {
  expect(await send(5)).toEqual({ offers: [5], arrivals: [true] });
  expect(await send(6)).toEqual({ offers: [], arrivals: [false] });
});
