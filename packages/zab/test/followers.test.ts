import { Ledger } from "@quorate/replication/compliance";
import { lostWritesCases, transferCases } from "@quorate/test-kit/log-cases";
import { VirtualZabCluster } from "./virtual-zab-cluster.ts";

function create(size: number, options: object, delayMs: number): VirtualZabCluster<Ledger> {
  return new VirtualZabCluster(size, () => new Ledger(), options, delayMs);
}

lostWritesCases(create);
transferCases(create);
