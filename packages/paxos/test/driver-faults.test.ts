import { driverFaultCases } from "@quorate/test-kit/log-cases";
import { VirtualPaxosCluster } from "./log-virtual-cluster.ts";

driverFaultCases(
  "paxos-log",
  (size, machine, options) => new VirtualPaxosCluster(size, machine, options),
);
