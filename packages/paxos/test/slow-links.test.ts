import { TIMING } from "@quorate/test-kit/explorer";
import { arrivalCases } from "@quorate/test-kit/log-cases";
import { expect, it } from "vitest";
import { LogCoreCluster } from "../sim/scripted-log.ts";

const LARGE = "x".repeat(10_000);

arrivalCases(() => new LogCoreCluster(3));

it("a large promise is repeated with a doubling wait", () => {
  const cluster = new LogCoreCluster(3);
  const [leader, follower] = cluster.voters;
  cluster.elect(leader);
  cluster.propose(leader, LARGE);
  cluster.settle();
  const prepare = cluster.sent.findLast(
    ({ to, message }) => to === follower && message.type === "prepare",
  );
  cluster.allowForgery().sent.length = 0;
  for (let ms = 0; ms < 5 * TIMING.electionTimeoutMs; ms += TIMING.heartbeatMs) {
    cluster.deliver(prepare);
    cluster.run(TIMING.heartbeatMs);
  }
  expect(cluster.sent.filter(({ message }) => message.type === "promise")).toHaveLength(3);
});
