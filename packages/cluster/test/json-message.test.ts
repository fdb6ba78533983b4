import { createMemoryNetwork } from "@quorate/transport";
import { expect, it, onTestFinished, vi } from "vitest";
import { serveProcess } from "../src/nodes/machines/remote-nodes.ts";
import { fetchNodeReport } from "../src/nodes/node-report.ts";
import { fetchStanding, serveVotes } from "../src/nodes/node-votes.ts";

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
  '{"kind":"remove","part":"s"}',
  "null",
  "{",
])("a malformed voting request fails and changes no membership: %s", async (request) => {
  const [gateway, node] = await twoTransports();
  const log = {
    status: () => ({ votedFor: "" }),
    reconfigure: vi.fn<() => void>(),
  };
  serveVotes(new Map([["s", log]]), {}, node, { shards: ["s"] });
  await expect(
    gateway.request("n1", "quorate/cluster/votes", Buffer.from(request), { timeoutMs: 5_000 }),
  ).rejects.toThrow("the voting request is");
  expect(log.reconfigure).not.toHaveBeenCalled();
});

it("a malformed report is rejected with the node and the field", async () => {
  const [gateway, node] = await twoTransports();
  node.onRequest("quorate/cluster/report", () => Buffer.from('{"pid":1}'));
  await expect(fetchNodeReport(gateway, "n1", 5_000)).rejects.toThrow(
    "the report of n1 is invalid: shards must be",
  );
});

it.each([
  ["votes", '{"kind":"forget","part":"config","nodeId":"n2"}'],
  ["votes", '{"kind":"admit","part":"config","nodeId":"n2"}'],
  ["process", "start-again"],
])("a gateway of an unsupported release is refused by name: %s %s", async (protocol, request) => {
  const [gateway, node] = await twoTransports();
  serveVotes(new Map(), {}, node, { shards: [] });
  serveProcess({}, "", node);
  await expect(
    gateway.request("n1", `quorate/cluster/${protocol}`, Buffer.from(request)),
  ).rejects.toThrow("gateway runs Quorate 0.2.0 or earlier");
});

it("a node of an unsupported release is refused by name", async () => {
  const [gateway, node] = await twoTransports();
  const report = '{"pid":1,"shards":[],"explain":[],"metrics":{}}';
  node.onRequest("quorate/cluster/report", () => Buffer.from(report));
  node.onRequest("quorate/cluster/votes", () => Buffer.from('{"votes":true,"term":1}'));
  const refusal = "n1 runs Quorate 0.2.0 or earlier";
  await expect(fetchNodeReport(gateway, "n1", 5_000)).rejects.toThrow(refusal);
  await expect(fetchStanding(gateway, "n1", "s")).rejects.toThrow(refusal);
});
