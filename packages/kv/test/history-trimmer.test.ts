import { expect, it } from "vitest";
import { LARGE, startCluster } from "./quota-cluster.ts";

it("retains all history below three quarters of the quota", async () => {
  const { nodes, put } = await startCluster({});
  await put(36, () => "large", LARGE);
  expect(nodes[0].log.machine.compactRevision).toBe(0);
});

it("retains all history with `keepRevisions: 0`, and explains a full store", async () => {
  const { nodes, put } = await startCluster({ keepRevisions: 0 });
  expect(await put(50, () => "large", LARGE)).toEqual(["committed", "no-space"]);
  expect(nodes[0].log.machine.compactRevision).toBe(0);
  expect(nodes[0].explain()).toEqual([expect.stringMatching(/^the store is full.*disarm/)]);
});
