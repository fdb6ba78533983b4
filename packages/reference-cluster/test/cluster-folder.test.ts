import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { keepFolder } from "@quorate/cluster/nodes";
import { temporaryFolder, type TemporaryFolder } from "./child.ts";
import { orderNode } from "../src/node.ts";
import { openOrderFolder } from "./data-directory.ts";
import { shardNames } from "../src/routing.ts";

const CHANGED = {
  nodeIds: ["n1", "n3", "n4", "n5"],
  founders: ["n1", "n2", "n3"],
  formerIds: ["n2"],
  change: { joins: "n6", leaves: "n1" },
};

describe("cluster.json", () => {
  let directory: TemporaryFolder;

  beforeEach(async () => {
    directory = await temporaryFolder();
  });

  afterEach(() => directory.remove());

  const manifest = async (): Promise<Record<string, unknown>> =>
    JSON.parse(await readFile(join(directory.path, "cluster.json"), "utf8")) as never;

  it("is read in its earlier formats, and marks a shared log so that earlier versions reject it", async () => {
    const opened = await openOrderFolder(directory.path);
    const { ring, clusterId, ...rest } = await manifest();
    const nodeIds = ["n1", "n2", "n3"];
    expect(rest).toEqual({
      version: 2,
      $application: "quorate",
      $stores: shardNames(opened.ring),
      nodeIds,
      consensus: "multi-raft",
      hasStarted: false,
    });
    // The earliest format has no `$application`, `consensus` or `hasStarted`.
    const early = JSON.stringify({ version: 2, clusterId, nodeIds, ring });
    await writeFile(join(directory.path, "cluster.json"), early);
    const again = await openOrderFolder(directory.path);
    expect({ ...again.folder, settings: ring }).toEqual({
      ...opened.folder,
      application: undefined,
      settings: ring,
    });
    expect(again.ring.toJSON()).toEqual(ring);
    const own = { nodeId: "n1", clusterId: "c", directory: "n1", bootstrap: false };
    const start = { ...own, nodes: {}, voters: nodeIds };
    expect(orderNode(start, again.folder.settings)).toMatchObject({
      replication: "raft",
      shards: shardNames(again.ring),
    });
  });

  it("stores former members and an unfinished change, under a version that older programs reject", async () => {
    await keepFolder({ ...(await openOrderFolder(directory.path)).folder, ...CHANGED });
    expect(await manifest()).toMatchObject({ version: 3, ...CHANGED });
    expect((await openOrderFolder(directory.path)).folder).toMatchObject(CHANGED);
  });

  it("opens only with its current or its initial number of nodes", async () => {
    await keepFolder({ ...(await openOrderFolder(directory.path)).folder, ...CHANGED });
    for (const nodes of [undefined, 3, 4]) await openOrderFolder(directory.path, { nodes });
    await expect(openOrderFolder(directory.path, { nodes: 5 })).rejects.toThrow(
      "holds a cluster of 4 nodes, not 5: start it without --nodes",
    );
  });
});
