import { raftConsensus } from "@quorate/raft";
import type { SimulationTarget } from "@quorate/simulation";
import { keeperTarget } from "./keeper-target.ts";

const target: SimulationTarget = keeperTarget("keeper-raft", raftConsensus);

export default target;
