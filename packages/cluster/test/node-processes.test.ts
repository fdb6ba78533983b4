import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { openClusterDirectory } from "../src/nodes/cluster-directory.ts";
import { damagesOf } from "../src/nodes/node-parts.ts";
import { NodeProcesses, type NodeStart } from "../src/nodes/node-processes.ts";
import { DAMAGE } from "./damage.js";

const WORKER = join(import.meta.dirname, "worker.js");
describe("the nodes of a cluster", () => {
  let directory: string;
  let nodes: NodeProcesses;
  let starts: NodeStart[];
  const damaged = new Set<string>();

  beforeEach(async () => {
    directory = await mkdtemp(join(tmpdir(), "quorate-nodes-"));
    starts = [];
    const founded = await openClusterDirectory(directory, {
      nodes: 3,
      settings: { soup: "ramen" },
    });
    nodes = await NodeProcesses.of(founded, {
      program: WORKER,
      args: (start) => {
        starts.push(start);
        return [start.nodeId, damaged.has(start.nodeId) ? "damaged" : "well"];
      },
    });
  });

  afterEach(async () => {
    await nodes.stop();
    damaged.clear();
    await rm(directory, { recursive: true });
  });

  it("start without a corrupt node if the others are a majority", async () => {
    damaged.add("n2");
    await nodes.startAll();
    expect(nodes.processes.map(({ isUp }) => isUp)).toEqual([true, false, true]);
    expect(damagesOf(nodes.processes[1]!)).toEqual([DAMAGE]);
  });

  it("do not start without a majority, and report the corruption", async () => {
    damaged.add("n2").add("n3");
    await expect(nodes.startAll()).rejects.toMatchObject({
      code: "node-failed",
      message: expect.stringMatching(
        /^no majority .* n2.*1\.wal.* n3.*; restore a backup$/,
      ) as string,
    });
  });

  it("receive all addresses; a joining node bootstraps and a repaired node does not", async () => {
    await nodes.startAll();
    expect(starts.map(({ nodeId, bootstrap }) => [nodeId, bootstrap])).toEqual([
      ["n1", true],
      ["n2", true],
      ["n3", true],
    ]);
    await nodes.keep({ hasStarted: true, change: { joins: "n4" } });
    const messages: string[][] = [];
    nodes.onChange((addresses) => messages.push(Object.keys(addresses)));
    await nodes.start("n4");
    await nodes.end("n1");
    expect(messages).toEqual([
      ["n1", "n2", "n3", "n4"],
      ["n2", "n3", "n4"],
    ]);
    expect(starts.at(-1)).toMatchObject({
      nodeId: "n4",
      bootstrap: true,
      voters: ["n1", "n2", "n3"],
      directory: join(directory, "n4"),
    });
    const kept = JSON.parse(await readFile(join(directory, "cluster.json"), "utf8")) as object;
    expect(kept).toMatchObject({ version: 3, soup: "ramen", change: { joins: "n4" } });
    const ports = Object.values(nodes.addresses).map(({ port }) => port);
    expect(new Set(ports).size).toBe(3);
  });
});
