import { createSimulation } from "@quorate/simulation";
import { describe, expect, it } from "vitest";
import target from "../sim/wal.sim.ts";
import { openWal } from "../src/index.ts";
import { recordsOf } from "./disk.ts";

describe("on a simulated disk with faults", () => {
  it("recovery makes a batch durable that a failed sync left only in the page cache", async () => {
    await using world = createSimulation({ seed: 1 });
    const node = world.node("machine", async ({ fileSystem, random }) => {
      const wal = await openWal({ directory: "/log" }, { fileSystem, random });
      return { wal, records: await recordsOf(wal) };
    });
    const { wal } = await node.start();
    node.disk.setFaults({ syncErrorProbability: 1 });
    const appended = world.settled(wal.append([Buffer.from("1")]));
    await expect(appended).rejects.toMatchObject({ code: "failed" });
    node.kill();
    node.disk.setFaults({});
    expect((await node.start()).records).toEqual(["1"]);
    node.crash();
    expect((await node.start()).records).toEqual(["1"]);
  });

  it("the same seed gives the same trace", async () => {
    const first = await target.run(1, { mode: "safety" });
    expect(await target.run(1, { mode: "safety" })).toEqual(first);
    expect((await target.run(2, { mode: "safety" })).traceHash).not.toBe(first.traceHash);
  });
});
