import { expect, it } from "vitest";
import { isHealthy } from "../src/cluster-checks.ts";

it("a cluster is not healthy while a node's report is late", () => {
  const node = { id: "n1", state: "up", pid: 1, restarts: 0 } as const;
  expect(isHealthy({ leader: "n1", shards: [], nodes: [node] })).toBe(true);
  expect(isHealthy({ leader: "n1", shards: [], nodes: [{ ...node, isSlow: true }] })).toBe(false);
});
