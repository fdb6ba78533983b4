import { driverFaultCases } from "@quorate/test-kit/log-cases";
import { VirtualRaftCluster } from "./virtual-raft-cluster.ts";

driverFaultCases(
  "raft",
  (size, machine, options) => new VirtualRaftCluster(size, machine, options),
);
