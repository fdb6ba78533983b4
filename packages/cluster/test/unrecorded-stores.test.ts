import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { ClusterPlan } from "../src/app/cluster-plan.ts";

it.each([
  { node: "n1", $stores: undefined, present: ["a"], added: [], warns: false },
  { node: "n1", $stores: ["a"], present: ["a"], added: ["b"], warns: false },
  { node: "n2", $stores: undefined, present: ["a"], added: ["b"], warns: true },
  { node: "n2", $stores: undefined, present: ["raft/snapshots/a"], added: ["b"], warns: true },
  { node: "n2", $stores: undefined, present: [], added: [], warns: true },
  { node: "n2", $stores: ["a"], present: ["a"], added: ["b"], warns: false },
  { node: "n2", $stores: ["a"], present: ["a", "b"], added: [], warns: true },
])(
  "a store gets new voters only if it has never run: %j",
  ({ node, $stores, present, added, warns }) => {
    const path = mkdtempSync(join(tmpdir(), "stores-"));
    onTestFinished(() => rmSync(path, { recursive: true }));
    for (const each of present) mkdirSync(join(path, node, each), { recursive: true });
    const stores = () => ({ shards: ["a", "b"] });
    const plan = new ClusterPlan({ name: "inn", program: import.meta.url, stores });
    const warnings = [];
    const directory = { path, nodeIds: [node], founders: ["n1"], settings: { $stores } };
    const unrecorded = plan.unrecordedParts(directory, (text) => warnings.push(text));
    expect(plan.clusterStores({ $stores, ...unrecorded }).laterShards).toEqual(added);
    expect(warnings.length > 0).toBe(warns);
  },
);
