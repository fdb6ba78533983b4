import { type Exploration, exploration } from "@quorate/test-kit/explorer";
import { exploredRaft } from "./explored-raft.ts";

const explore: Exploration = exploration(exploredRaft);

export default explore;
