import { isolated } from "@quorate/sim/stepped-cores";
import { expect, it } from "vitest";
import { LogCoreCluster } from "../sim/scripted-log.ts";

const CASES = ["entries", "snapshot"].flatMap((source) =>
  [1, 4].flatMap((window) => [true, false].map((hasReplies) => ({ source, window, hasReplies }))),
);

it.each(CASES)(
  "a voter that missed a change leads a later round than the earlier voters: %o",
  ({ source, window, hasReplies }) => {
    const cluster = new LogCoreCluster(3, { window });
    cluster.elect("n2");
    cluster.run(100);
    cluster.connect(isolated("n1"));
    cluster.act("n2", (core) => core.handOver("n3"));
    cluster.run(50);
    expect(cluster.reconfigure("n3", { voters: ["n1"] }, true)).toBe("begun");
    cluster.run(500);
    const { term } = cluster.core("n3").server;
    if (source === "snapshot") for (const id of ["n2", "n3"]) cluster.compact(id, 0);

    // Pre-vote replies reveal the round, but they can be lost.
    cluster.connect(({ message }) => hasReplies || message.type !== "canvass-reply");
    for (let step = 0; step < 200 && cluster.leaders.length === 0; step++) {
      if (step === 100) cluster.connect(() => true);
      cluster.run(10);
      cluster.transferSnapshots(true);
    }
    expect(cluster.leaders).toEqual(["n1"]);
    expect(cluster.core("n1").server.term).toBeGreaterThan(term);
  },
);
