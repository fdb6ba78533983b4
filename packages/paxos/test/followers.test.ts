import { Ledger } from "@quorate/replication/compliance";
import { lostWritesCases, transferCases } from "@quorate/test-kit/log-cases";
import { VirtualPaxosCluster } from "./log-virtual-cluster.ts";

function create(size: number, options: object, delayMs: number): VirtualPaxosCluster<Ledger> {
  return new VirtualPaxosCluster(size, () => new Ledger(), options, delayMs);
}

lostWritesCases(create);
transferCases(create);
