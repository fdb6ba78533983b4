import { createMemoryNetwork } from "@quorate/transport";
import { expect, it, onTestFinished, vi } from "vitest";
import { fetchNodeReport } from "../src/nodes/node-report.ts";
import { serveVotes } from "../src/nodes/node-votes.ts";

async function twoTransports() {
  const network = createMemoryNetwork();
  const transports = ["gateway", "n1"].map((name) => network.transport(name));
  for (const transport of transports) {
    await transport.start();
    onTestFinished(() => transport.stop());
  }
  return transports;
}

it.each([
  '{"kind":"members","part":"s"}',
  '{"kind":"members","part":"s","voters":"n1"}',
  '{"kind":"forget","part":"s"}',
  "null",
  "{",
])("a malformed voting request fails and changes no membership: %s", async (request) => {
  const [gateway, node] = await twoTransports();
  const log = {
    status: () => ({ votedFor: "" }),
    reconfigure: vi.fn<() => void>(),
    admitWithoutData: vi.fn<() => void>(),
  };
  serveVotes(new Map([["s", log]]), {}, node);
  await expect(
    gateway.request("n1", "quorate/cluster/votes", Buffer.from(request), { timeoutMs: 5_000 }),
  ).rejects.toThrow("the voting request is");
  expect(log.reconfigure).not.toHaveBeenCalled();
  expect(log.admitWithoutData).not.toHaveBeenCalled();
});

it("a malformed report is rejected with the node and the field", async () => {
  const [gateway, node] = await twoTransports();
  node.onRequest("quorate/cluster/report", () => Buffer.from('{"pid":1}'));
  await expect(fetchNodeReport(gateway, "n1", 5_000)).rejects.toThrow(
    "the report of n1 is invalid: shards must be",
  );
});
