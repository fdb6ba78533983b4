import { TIMING } from "@quorate/test-kit/explorer";
import { arrivalCases } from "@quorate/test-kit/log-cases";
import { expect, it } from "vitest";
import { CoreCluster } from "../sim/scripted-raft.ts";

const LARGE = "x".repeat(10_000);

arrivalCases(() => new CoreCluster(3));

it("a large probe is sent once, and again only when the follower turns out to lack it", () => {
  const cluster = new CoreCluster(3);
  const [leader, follower] = cluster.voters;
  const copies = () =>
    cluster.sent.filter(
      ({ to, message }) =>
        to === follower && [...(message.entries ?? [])].some(({ kind }) => kind === "command"),
    );
  cluster.connect(({ to }) => to !== follower);
  cluster.elect(leader);
  cluster.propose(leader, LARGE);
  cluster.run(5 * TIMING.heartbeatMs);
  expect(copies()).toHaveLength(1);
  cluster.connect(() => true);
  cluster.run(5 * TIMING.heartbeatMs);
  expect(cluster.appliedBy(follower)).toContain(LARGE);
});
