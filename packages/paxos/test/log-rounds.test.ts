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

it("a new voter that crashes just after its first snapshot does not lead a used round", () => {
  const cluster = new LogCoreCluster(4, { window: 4 }, "test", 3);
  const among = (...ids: string[]) =>
    cluster.connect(({ from, to }) => ids.includes(from) && ids.includes(to));
  /** Runs until `isDone`. Time passes only on `id`, and n4 completes no write. */
  const drive = (id: string, isDone: () => boolean): void => {
    for (let step = 0; !isDone(); step++) {
      expect(step, String(isDone)).toBeLessThan(2_000);
      if (step % 5 === 0) cluster.tick(id, 10);
      cluster.settle();
      for (const each of cluster.initial) cluster.completeWrites(each);
    }
  };
  cluster.elect("n1");
  cluster.run(100);
  cluster.disksAreFast = false;

  // Only n1 accepts the change and the rest of its window, in round 1.
  const { decided } = cluster.acceptor("n1");
  among("n1", "n4");
  cluster.reconfigure("n1", { voters: ["n4"] }, true);
  const isProposed = (): boolean => cluster.acceptor("n1").log.lastIndex > decided;
  let steps = 0;
  drive("n1", () => isProposed() || steps++ > 15);
  if (!isProposed()) cluster.completeWrites("n4"); // Only as much as the change waits for.
  drive("n1", isProposed);
  for (const text of ["a", "b", "c"]) cluster.propose("n1", text);
  cluster.completeWrites("n1");
  cluster.settle();

  // n2 leads round 2 without those entries. n1 then decides them in a later round.
  for (const id of cluster.voters) cluster.boot(id);
  among("n2", "n3");
  drive("n2", () => cluster.core("n2").server.leader === "n2");
  const used = cluster.core("n2").server.term;
  cluster.boot("n3");
  among("n1", "n3");
  drive("n1", () => cluster.appliedBy("n1").length === 3);
  cluster.compact("n1", 0);
  among("n1", "n3", "n4");
  drive("n1", () => cluster.snapshotsToSend.length > 0);

  // n4 loses its last promise, receives a snapshot that ends in round 1, and crashes again.
  cluster.boot("n4");
  cluster.deliver(cluster.sentOf("configurations").at(-1)!);
  cluster.completeWrites("n4");
  cluster.transferSnapshots(true);
  cluster.boot("n4");
  cluster.disksAreFast = true;
  among();
  cluster.run(500);

  among(...cluster.voters);
  for (let step = 0; step < 200 && !cluster.leaders.includes("n4"); step++) {
    cluster.run(10);
    cluster.transferSnapshots(true);
  }
  expect(cluster.leaders).toContain("n4");
  expect(cluster.core("n4").server.term).toBeGreaterThan(used);
});
