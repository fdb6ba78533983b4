import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { writeClusterManifest } from "@quorate/cluster/nodes/internal";
import { temporaryDirectory, type TemporaryDirectory } from "./child.ts";
import { orderNode } from "../src/node.ts";
import { openOrderDirectory } from "./data-directory.ts";
import { shardNames } from "../src/routing.ts";

const CHANGED = {
  nodeIds: ["n1", "n3", "n4", "n5"],
  founders: ["n1", "n2", "n3"],
  formerIds: ["n2"],
  change: { joins: "n6", leaves: "n1" },
};

describe("cluster.json", () => {
  let directory: TemporaryDirectory;

  beforeEach(async () => {
    directory = await temporaryDirectory();
  });

  afterEach(() => directory.remove());

  const manifest = async (): Promise<Record<string, unknown>> =>
    JSON.parse(await readFile(join(directory.path, "cluster.json"), "utf8")) as never;

  it("is read in its earlier formats, and marks a shared log so that earlier versions reject it", async () => {
    const opened = await openOrderDirectory(directory.path);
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
    const again = await openOrderDirectory(directory.path);
    expect({ ...again.directory, settings: ring }).toEqual({
      ...opened.directory,
      application: undefined,
      settings: ring,
    });
    expect(again.ring.toJSON()).toEqual(ring);
    const own = { nodeId: "n1", clusterId: "c", directory: "n1", bootstrap: false };
    const start = { ...own, nodes: {}, voters: nodeIds };
    expect(orderNode(start, again.directory.settings)).toMatchObject({
      replication: "raft",
      shards: shardNames(again.ring),
    });
  });

  it("stores former members and an unfinished change, under a version that older programs reject", async () => {
    await writeClusterManifest({
      ...(await openOrderDirectory(directory.path)).directory,
      ...CHANGED,
    });
    expect(await manifest()).toMatchObject({ version: 3, ...CHANGED });
    expect((await openOrderDirectory(directory.path)).directory).toMatchObject(CHANGED);
  });

  it("opens only with its current or its initial number of nodes", async () => {
    await writeClusterManifest({
      ...(await openOrderDirectory(directory.path)).directory,
      ...CHANGED,
    });
    for (const nodes of [undefined, 3, 4]) await openOrderDirectory(directory.path, { nodes });
    await expect(openOrderDirectory(directory.path, { nodes: 5 })).rejects.toThrow(
      "holds a cluster of 4 nodes, not 5: start it without --nodes",
    );
  });
});
