// The defaults and the upkeep that depend on the process which runs a node.
import inspector from "node:inspector";
import { systemClock, systemRandom } from "@quorate/runtime";
import { afterEach, expect, test, vi } from "vitest";
import { toProgram } from "../src/replicate/definition/definition.ts";
import { StateQuota } from "../src/replicate/readiness/state-quota.ts";
import { Replica } from "../src/replicate/replica/replica.ts";
import { isDebuggable } from "../src/replicate/rounds/watchdog.ts";
import { sizeOfState } from "../src/replicate/state/state-size.ts";

vi.mock("node:v8", () => ({ getHeapStatistics: () => ({ heap_size_limit: 160 * 2 ** 20 }) }));

afterEach(() => {
  vi.restoreAllMocks();
  delete process.versions["bun"];
});

function createQuota() {
  const replica = new Replica(toProgram({ state: {}, actions: {} }), "me");
  const parts = { replica, address: "me", quotasOfPeers: () => [] };
  const quota = new StateQuota({ ...parts, clock: systemClock, random: systemRandom });
  quota.stop();
  return { replica, quota };
}

test("the default quota on Bun follows the memory, and not the heap limit that it reports", () => {
  vi.spyOn(process, "constrainedMemory").mockReturnValue(1_024 * 2 ** 20);
  expect(createQuota().quota.ownBytes).toBe(10 * 2 ** 20);
  process.versions["bun"] = "1.5.0";
  expect(createQuota().quota.ownBytes).toBe(98 * 2 ** 20);
});

test("a scan of the state does not list the timers or the keys, which may be far larger", () => {
  const { replica, quota } = createQuota();
  const lists = [vi.spyOn(replica.timers, "all"), vi.spyOn(replica.keys, "all")];
  sizeOfState(replica.state).needsScan = true;
  quota.step();
  expect(sizeOfState(replica.state).needsScan).toBe(false);
  for (const list of lists) expect(list).not.toHaveBeenCalled();
});

test("a process counts as debuggable only while its inspector listens", () => {
  const url = vi.spyOn(inspector, "url").mockReturnValue(undefined);
  expect(isDebuggable()).toBe(false);
  url.mockReturnValue("ws://127.0.0.1:9229/session");
  expect(isDebuggable()).toBe(true);
});
