import { replicate } from "@quorate/raft";
import { MemoryFileSystem, VirtualClock } from "@quorate/runtime/testing";
import { createMemoryNetwork } from "@quorate/transport";
import { expect, it } from "vitest";
import { startKvNode } from "../src/index.ts";

it.each([
  ["a log", 2 ** 30],
  ["a snapshot", 1],
])("a kv node says that %s of replicate() is of another kind", async (_, snapshotAfterBytes) => {
  const clock = new VirtualClock();
  const network = createMemoryNetwork({}, { clock });
  const createTransport = (address = "client") => network.transport(address);
  const shared = { clock, fileSystem: new MemoryFileSystem(), createTransport };
  const options = { directory: "/data", listen: "a:1" };
  const program = { state: { count: 0 }, actions: { add: (state) => ++state.count } };
  const log = { snapshotAfterBytes };
  const counter = await clock.until(replicate({ ...options, ...program, log }, shared));
  await clock.until(counter.actions.add());
  await clock.advance(1_000);
  await clock.until(counter.stop());

  await expect(clock.until(startKvNode(options, shared))).rejects.toThrow(/another kind of node/);

  const again = await clock.until(replicate({ ...options, ...program }, shared));
  expect(await clock.until(again.actions.add())).toBe(2);
  await clock.until(again.stop());
});
