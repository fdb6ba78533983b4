import { VirtualClock } from "@quorate/runtime/testing";
import { createMemoryNetwork } from "@quorate/transport";
import { expect, it, vi } from "vitest";
import type { ReconfigurableNode } from "../src/driver/reconfigurable-log.ts";
import { Contacts } from "../src/member/contacts.ts";
import {
  CHANGE_PROTOCOL,
  decodeChangeResponse,
  encodeJson,
} from "../src/member/member-protocol.ts";
import { serveChanges } from "../src/member/serve-changes.ts";

const ROLES = { of: () => "member" as const };

it.each([
  ["removes the former member within the term", "done", { removals: 1 }],
  ["removes no member after it has waited through an election", "retry", { termAfterRead: 2 }],
  ["waits for an earlier removal to commit", "retry", { voters: ["a:1"], isCommitted: false }],
  ["continues after an earlier removal", "done", { voters: ["a:1"] }],
])("a request to join %s", async (_, kind, scenario) => {
  const { termAfterRead = 1, voters = ["a:1", "b:1"], isCommitted = true, removals = 0 } = scenario;
  const clock = new VirtualClock();
  const network = createMemoryNetwork({}, { clock });
  const [leader, joiner] = [network.transport("a:1"), network.transport("b:1")];
  await Promise.all([leader.start(), joiner.start()]);
  const status = { nodeId: "a:1", role: "leader", term: 1, voters, learners: [] };
  const log = {
    status: () => status,
    hasUncommittedConfiguration: () => !isCommitted,
    read: async () => ({ index: 1, value: (status.term = termAfterRead) }),
    reconfigure: vi.fn<() => Promise<object>>(async () => ({ kind: "committed", index: 2 })),
  };
  serveChanges(
    leader,
    log as unknown as ReconfigurableNode,
    new Contacts(leader, clock, 1_000),
    ROLES,
  );
  const request = encodeJson({
    action: "prepare-join",
    address: "b:1",
    clusterId: undefined,
    force: false,
    timeoutMs: 1_000,
  });
  const response = await clock.until(joiner.request("a:1", CHANGE_PROTOCOL, request));
  expect(decodeChangeResponse(response).kind).toBe(kind);
  expect(log.reconfigure).toHaveBeenCalledTimes(removals);
  await Promise.all([leader.stop(), joiner.stop()]);
});

it("a request to join that its sender abandons is cancelled at the leader", async () => {
  const clock = new VirtualClock();
  const network = createMemoryNetwork({}, { clock });
  const [leader, joiner] = [network.transport("a:1"), network.transport("b:1")];
  await Promise.all([leader.start(), joiner.start()]);
  let signal: AbortSignal | undefined;
  const log = {
    status: () => ({ nodeId: "a:1", role: "leader", term: 1, voters: ["a:1", "b:1"] }),
    read: (_: unknown, options: { signal: AbortSignal }) =>
      new Promise(() => (signal = options.signal)),
  };
  serveChanges(
    leader,
    log as unknown as ReconfigurableNode,
    new Contacts(leader, clock, 1_000),
    ROLES,
  );
  const request = encodeJson({
    action: "prepare-join",
    address: "b:1",
    force: false,
    timeoutMs: 1_000,
  });
  joiner.request("a:1", CHANGE_PROTOCOL, request).catch(() => {});
  await clock.advance(100);
  expect(signal?.aborted).toBe(false);
  await joiner.stop();
  await clock.advance(100);
  expect(signal?.aborted).toBe(true);
  await leader.stop();
});
