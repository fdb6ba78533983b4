import { Ledger } from "@quorate/replication/compliance";
import { FailureDetector } from "@quorate/replication/driver";
import { lostWritesCases, transferCases } from "@quorate/test-kit/log-cases";
import { VirtualCluster } from "@quorate/test-kit/virtual-cluster";
import { describe } from "vitest";
import { createRaftNode, type RaftNode, WalStorage } from "../src/index.ts";
import { VirtualRaftCluster } from "./virtual-raft-cluster.ts";

function create(size: number, options: object, delayMs: number): VirtualRaftCluster<Ledger> {
  return new VirtualRaftCluster(size, () => new Ledger(), options, delayMs);
}

function createQuiescing(
  size: number,
  options: object,
  delayMs: number,
): VirtualCluster<Ledger, RaftNode<Ledger>> {
  return new VirtualCluster(
    size,
    () => new Ledger(),
    ({ name, voters, disk, ...parts }) => {
      const directory = `/${name}`;
      const storage = new WalStorage({ directory, nodeId: name, voters }, disk);
      const failureDetector = new FailureDetector(parts, { intervalMs: 10, suspectAfterMs: 30 });
      return createRaftNode(
        { voters, directory, ...options },
        { ...parts, storage, failureDetector },
      );
    },
    delayMs,
  );
}

lostWritesCases(create);
transferCases(create);

describe("with quiescence", () => {
  lostWritesCases(createQuiescing);
  transferCases(createQuiescing);
});
