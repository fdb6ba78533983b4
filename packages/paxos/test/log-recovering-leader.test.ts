import { createEntry } from "@quorate/replication/internal";
import { bytes } from "@quorate/test-kit/explorer";
import { expect, it } from "vitest";
import { encodeMembership } from "../src/log/core/configuration.ts";
import { LogCoreCluster } from "../sim/scripted-log.ts";

it("a recovering leader steps down when it learns a slot in which it has proposed", () => {
  const cluster = new LogCoreCluster(3);
  // A leader that finds a configuration is not established until that is decided.
  const voters = cluster.voters.map((node) => ({ node, storageId: undefined }));
  const entry = createEntry(1, "configuration", encodeMembership({ voters }));
  const ballot = { round: 1, node: "n2", incarnation: 1 };
  cluster.allowForgery();
  cluster.disk("n1").promised = ballot;
  cluster.disk("n1").accepted.set(1, { slot: 1, ballot, entry });
  cluster.boot("n1");
  cluster.delivers = ({ message }) => message.type !== "accept";
  cluster.elect("n1");
  expect(cluster.sentOf("accept")[0]).toMatchObject({ from: "n1", message: { first: 1 } });
  expect(cluster.propose("n1", "early")).toBeUndefined();

  const chosen = createEntry(9, "command", bytes("chosen"));
  const decided = [{ slot: 1, ballot: { ...ballot, round: 9 }, entry: chosen }];
  cluster.core("n1").receive("n2", { type: "chosen", decided });
  expect(cluster.core("n1").role).toBe("follower");
});
